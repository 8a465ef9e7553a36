/** Finds thresholds and units in the text of an expression. The broker parses and evaluates it. */

/** @typedef {{text: string, from: number, depth: number}} Token */
/** @typedef {{expression: string, threshold: number}} Comparison */

const token = /\/\/.*|\/\*[^]*?\*\/|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[\d.][\d._]*(?:[eE][+-]?\d+)?|[\p{L}_][\p{L}\p{N}_.]*|[<>=!]=|&&|\|\||\S/gu;
const comparing = /^(?:[<>]=?|[=!]=)$/;
const joining = /^(?:&&|\|\||and|or)$/;
const separating = /^(?:&&|\|\||and|or|[,;?:=])$/;

/** @param {string} source @returns {Token[]} without comments; a bracket has the depth of its surroundings */
function tokenize(source) {
  let depth = 0;
  return [...source.matchAll(token)].filter(([text]) => !/^\/[/*]/.test(text)).map(({ 0: text, index: from }) => (
    { text, from, depth: "([{".includes(text) ? depth++ : ")]}".includes(text) ? --depth : depth }));
}

/** @param {Token[]} tokens @returns {Token[]} without enclosing parentheses */
function unwrap(tokens) {
  const inner = tokens.slice(1, -1);
  return tokens[0]?.text === "(" && inner.every((t) => t.depth > tokens[0].depth) ? unwrap(inner) : tokens;
}

/** @param {Token[]} tokens */
const compact = (tokens) => unwrap(tokens).map((t) => t.text).join("");

/** @param {Token[]} tokens @returns {number} the value of a literal or of deg(literal), else NaN */
function constant(tokens) {
  const [, sign, angle, literal] = /^(-?)(deg\()?(-?[\d.][\d._e+-]*)\)?$/i.exec(compact(tokens)) ?? [];
  return Number(literal?.replaceAll("_", "")) * (sign ? -1 : 1) * (angle ? Math.PI / 180 : 1);
}

/** @param {string} source @param {Token[]} tokens */
const slice = (source, tokens) => source.slice(tokens[0].from, tokens[tokens.length - 1].from + tokens[tokens.length - 1].text.length);

/** Splits tokens at the separators outside brackets. @param {Token[]} tokens @param {RegExp} separator */
function split(tokens, separator) {
  /** @type {Token[][]} */
  const parts = [[]];
  for (const t of tokens) {
    if (t.depth === tokens[0].depth && separator.test(t.text)) parts.push([]);
    else parts[parts.length - 1].push(t);
  }
  return parts;
}

/** @param {string} source @returns {Token[][][]} the two sides of each comparison, outermost first */
function operands(source) {
  const tokens = tokenize(source);
  /** @param {number} at @param {number} step */
  const operand = (at, step) => {
    const { depth } = tokens[at];
    /** @param {Token} t */
    const belongs = (t) => t.depth > depth || (t.depth === depth && !separating.test(t.text) && !comparing.test(t.text));
    let end = at + step;
    while (tokens[end] && belongs(tokens[end])) end += step;
    return unwrap(step < 0 ? tokens.slice(end + 1, at) : tokens.slice(at + 1, end));
  };
  const operators = [...tokens.keys()].filter((i) => comparing.test(tokens[i].text)).sort((a, b) => tokens[a].depth - tokens[b].depth);
  return operators.map((at) => [operand(at, -1), operand(at, 1)]);
}

/** @param {string} source @returns {Comparison[]} the comparisons with a constant, outermost first */
export function comparisons(source) {
  return operands(source).flatMap((sides) => {
    const [value, limit] = Number.isFinite(constant(sides[0])) ? sides.reverse() : sides;
    if (!value.length || !Number.isFinite(constant(limit))) return [];
    return [{ expression: slice(source, value), threshold: constant(limit) }];
  });
}

/** @param {string} expression @param {string[]} conditions @returns {number[]} the constants that they compare it with */
export function thresholds(expression, conditions) {
  const wanted = compact(tokenize(expression));
  return [...new Set(conditions.flatMap(comparisons).filter((c) => compact(tokenize(c.expression)) === wanted).map((c) => c.threshold))];
}

const functionUnits = new Map(Object.entries({ sector: "m", corridor: "m", distance: "m", distance_to: "m", moved: "m", elapsed: "s", age: "s", deg: "rad", angle_diff: "rad", atan2: "rad" }));
const likeFirstArgument = /^(?:abs|floor|ceil|round|mean|median|delta|(?:avg|min|max)_over)$/;
const likeAllArguments = /^(?:min|max|hypot)$/;

/**
 * @param {string} expression
 * @param {(name: string) => string} fieldUnit
 * @returns {string} empty if unknown, as for a product, whose factor may convert units
 */
export function unitOf(expression, fieldUnit) {
  /** @param {Token[][]} parts @returns {string} */
  const common = (parts) => {
    const units = new Set(parts.filter((p) => p.length && Number.isNaN(constant(p))).map(unit));
    return units.size === 1 ? [...units][0] : "";
  };
  /** @param {Token[]} wrapped @returns {string} */
  const unit = (wrapped) => {
    const tokens = unwrap(wrapped);
    const terms = split(tokens, /^[+-]$/);
    if (terms.length > 1) return common(terms);
    const [name = "", ...rest] = tokens.filter((t) => t.depth === tokens[0].depth).map((t) => t.text);
    if (["", "[]"].includes(rest.join(""))) return fieldUnit(name.replace(/^prev\./, ""));
    if (rest.join("") !== "()") return "";
    const args = split(tokens.slice(2, -1), /^,$/);
    if (likeFirstArgument.test(name)) return unit(args[0]);
    return likeAllArguments.test(name) ? common(args) : functionUnits.get(name) ?? "";
  };
  return unit(tokenize(expression));
}

/** Reports whether an expression is a comparison, or joins conditions. @param {string} source */
export function isCondition(source) {
  const outer = tokenize(source).filter((t) => t.depth === 0).map((t) => t.text);
  return !outer.includes("?") && !outer.includes(";") && outer.some((t) => comparing.test(t) || joining.test(t));
}

/** @param {string} source @returns {string[]} the compared values, without constants, strings and the elements of lists */
export function compared(source) {
  const values = operands(source)
    .filter((sides) => !sides.some((side) => side.length === 1 && /^["']/.test(side[0].text)))
    .flat()
    .filter((side) => side.length && Number.isNaN(constant(side)) && !/^(?:true|false|nil)$/.test(compact(side)))
    .filter((side) => !side.some((t, i) => t.text === "#" || (t.text === "." && !/^[)\]]$/.test(side[i - 1]?.text ?? ""))) || /^(?:count|sum|len|max|min|mean)$/.test(side[0].text));
  return [...new Set(values.map((side) => slice(source, side)))];
}

/** @param {Token[]} tokens @returns {Token[][]} the terms that && and || join, also inside parentheses and negations */
function joinedTerms(tokens) {
  const inner = unwrap(tokens);
  const isOneValue = split(inner, /^[?;]$/).length > 1;
  if (isOneValue || !inner.length) return [inner];
  const terms = split(inner, joining);
  if (terms.length > 1) return terms.flatMap(joinedTerms);
  const negated = /^(?:!|not)$/.test(inner[0].text) ? joinedTerms(inner.slice(1)) : [];
  return negated.length > 1 ? negated : [inner];
}

/** @param {string} source a condition @returns {string[]} the values that its terms compare, and the terms that compare nothing */
export function termValues(source) {
  const terms = joinedTerms(tokenize(source)).filter((term) => term.length).map((term) => slice(source, term));
  return [...new Set(terms.flatMap((term) => (operands(term).length ? compared(term) : [term])))];
}

/** Reports whether an expression has && or || at any depth. @param {string} source */
export function hasSeveralTerms(source) { return tokenize(source).some((t) => joining.test(t.text)); }

/** Reports whether parentheses enclose a whole expression. @param {string} source */
export function isEnclosed(source) {
  const tokens = tokenize(source);
  return unwrap(tokens).length < tokens.length;
}

/**
 * Splits a list of expressions at its commas. Each keeps its place, after spaces, so that the column of an error refers to the list.
 * @param {string} source @returns {string[]}
 */
export function splitValues(source) {
  const commas = tokenize(source).filter((t) => t.text === "," && t.depth === 0).map((t) => t.from);
  return [-1, ...commas].map((comma, i) => " ".repeat([...source.slice(0, comma + 1)].length) + source.slice(comma + 1, commas[i]));
}
