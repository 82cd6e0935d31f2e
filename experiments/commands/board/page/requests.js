// Requests to the board's server. A response is a stream of JSON lines.
import { notify } from "./dom.js";

export const TOKEN = new URLSearchParams(location.search).get("key");
/** Identifies this browser tab, so that the server keeps its work apart from that of others. */
const TAB = crypto.randomUUID();
const running = new Map();
/** The routes whose requests are all answered, however many overlap. */
const CONCURRENT = ["review"];

function buildOptions(body) {
  // The server may handle requests out of order, so each carries the time it was sent.
  const sent = performance.timeOrigin + performance.now();
  const json = JSON.stringify({ ...body, tab: TAB, sent });
  return { method: "POST", headers: { "X-Key": TOKEN }, body: json };
}

addEventListener("pagehide", () => fetch("/leave", { ...buildOptions({}), keepalive: true }));

export function cancel(route) {
  running.get(route)?.abort();
  running.delete(route);
}

/**
 * Post to a route and pass each message to `onMessage`, or to `onError` if it is an error.
 * A new request cancels any earlier request to the same route, unless that is `CONCURRENT`.
 * Resolves to true if the request completed.
 */
export async function request(route, body, onMessage, onError = ({ error }) => notify(error)) {
  if (!CONCURRENT.includes(route)) cancel(route);
  const controller = new AbortController(), { signal } = controller;
  running.set(route, controller);
  const unreachable = () => {
    if (!signal.aborted) notify("The board is not responding. Is the command still running?");
  };
  const response = await fetch(`/${route}`, { ...buildOptions(body), signal }).catch(unreachable);
  if (!response) return false;
  if (!response.ok) {
    onError({ error: await response.text() });
    return false;
  }
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const chunk = await reader.read().catch(unreachable);
    if (!chunk || signal.aborted) return false;
    if (chunk.done) return true;
    const lines = (rest + chunk.value).split("\n");
    rest = lines.pop();
    for (const message of lines.map((line) => JSON.parse(line))) {
      if (message.error) {
        onError(message);
        return false;
      }
      onMessage(message);
    }
  }
}
