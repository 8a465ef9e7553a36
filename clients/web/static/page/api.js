/** Asks the broker that the page is from for api/PATH; options are those of fetch. */
export function api(path, options) {
  const url = new URL(`api/${path}`, document.baseURI);
  url.username = url.password = ""; // fetch refuses them; the browser knows them by now
  return fetch(url, options);
}
