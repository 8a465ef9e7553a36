import { Emitter } from "../emitter.js";

/** @typedef {{url: string, token?: string}} Site a broker's HTTP address */

/** @type {Site | null} */
let currentSite = null;

/** Event: change (of the broker that requests go to). */
export const siteEvents = new Emitter();

/** Directs later requests to another broker. @param {Site | null} site null: the broker that served the web UI */
export function useSite(site) {
  currentSite = site;
  siteEvents.emit("change");
}

/** Returns the address of a path at the broker. @param {string} path @param {Site | null} site */
export function siteURL(path, site = currentSite) {
  const url = new URL(path, site?.url ?? document.baseURI);
  url.username = url.password = ""; // fetch refuses them; the browser knows them by now
  return url;
}

/** Requests api/PATH. @param {string} path @param {RequestInit} [options] @param {Site | null} site */
export function api(path, options, site = currentSite) {
  const headers = new Headers(options?.headers);
  if (site?.token) headers.set("authorization", `bearer ${site.token}`);
  return fetch(siteURL(`api/${path}`, site), { ...options, headers, redirect: "error" }); // a redirect would take the token along
}
