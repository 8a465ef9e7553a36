/** Completes the names and fields of ROS topics. */

/** @typedef {{name: string, type: string, doc?: string}} Field its name is a path, such as status[].level */
/** @typedef {{name: string, type: string, problem?: string, fields: Field[]}} Topic */
/** @typedef {{name: string, insert: string, detail: string, doc?: string}} Offer */

const path = String.raw`(?:\.\w+|\[[^\]]*\])*`;
const call = String.raw`\btopic\s*\(\s*["']([^"']+)["']\s*\)`;
const inName = /\btopic\s*\(\s*(["'])([^"']*)$/;
const inField = new RegExp(String.raw`${call}(${path})\.(\w*)$`);
const inElement = new RegExp(String.raw`^.*\(\s*${call}(${path})\s*,(?:.*[^\w\])])?(${path})\.(\w*)$`, "s");

/**
 * @param {string} before the text before the caret
 * @param {Topic[]} topics
 * @returns {{word: string, offers: Offer[]} | null} the word being typed and what may replace it; null outside a topic
 */
export function topicOffers(before, topics) {
  const name = inName.exec(before);
  if (name) {
    const [, quote, word] = name;
    return { word, offers: topics.map((t) => ({ name: t.name, insert: `${t.name}${quote})`, detail: t.type, doc: t.problem })) };
  }
  const field = inField.exec(before);
  if (field) return fieldOffers(topics, field[1], field[2], field[3]);
  const element = inElement.exec(before);
  const isDecimalPoint = /\d\.\d*$/.test(before) && !/[a-z_]\w*\.\w*$/i.test(before);
  if (element && !isDecimalPoint) return fieldOffers(topics, element[1], `${element[2]}[]${element[3]}`, element[4]);
  return null;
}

/**
 * @param {Topic[]} topics
 * @param {string} name as typed; an absolute one also finds the topic within a robot's namespace
 * @param {string} owner the path before the word, with a leading dot
 * @param {string} word
 */
function fieldOffers(topics, name, owner, word) {
  const topic = topics.find((t) => t.name === name) ?? topics.find((t) => name.endsWith(`/${t.name}`));
  const prefix = `${owner.replace(/\[[^\]]*\]/g, "[]")}.`.slice(1);
  /** @type {Map<string, Offer>} */
  const offers = new Map();
  for (const field of topic?.fields.filter((f) => f.name.startsWith(prefix)) ?? []) {
    const [rest, ...inList] = field.name.slice(prefix.length).split("[]");
    offers.set(rest, { name: rest, insert: rest, detail: inList.length ? "list" : field.type, doc: field.doc });
  }
  return { word, offers: [...offers.values()] };
}
