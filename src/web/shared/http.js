// What the requests of both pages have in common: their options, their errors, and the reading of streams.

/** The node cannot be reached, or has not answered in time. */
export class NoConnection extends Error {}

/** A node has answered with an error. The message is the node's own. */
export class Refused extends Error {
  /**
   * @param {number} status
   * @param {{ error: string }} body with more fields at some routes
   */
  constructor(status, body) {
    super(body.error);
    this.status = status;
    this.body = body;
  }
}

/**
 * Sends no cookies and no remembered password, so only the token counts and the browser shows no prompt of its own.
 * @param {string} url
 * @param {RequestInit} options
 */
export async function fetch_without_credentials(url, options) {
  try {
    return await fetch(url, { ...options, credentials: "omit", cache: "no-store", redirect: "error" });
  } catch (cause) {
    const may_have_changed = options.method !== undefined && !url.endsWith("/sign-in");
    const hint = may_have_changed ? "Check the result before you try again." : "Try again in a moment.";
    throw new NoConnection(`No connection. ${hint}`, { cause });
  }
}

/**
 * The error in a response that is not OK.
 * @param {Response} response
 */
export async function refusal_of(response) {
  const text = await response.text();
  try {
    const body = JSON.parse(text);
    if (body.error) return new Refused(response.status, body);
  } catch {
    // It is plain text.
  }
  return new Refused(response.status, { error: text || `the node answered ${response.status}` });
}

/**
 * The parts of a streamed response, as they arrive: lines, or server-sent events.
 * @param {Response} response
 * @param {"\n" | "\n\n"} separator
 * @param {() => void} [on_bytes] called whenever bytes arrive, also within a part
 */
export async function* split_stream(response, separator, on_bytes) {
  if (!response.body) throw new TypeError("a response without a stream");
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ;) {
    const { value, done } = await reader.read().catch((cause) => {
      throw new NoConnection("The connection was lost.", { cause });
    });
    if (done) return;
    on_bytes?.();
    const parts = (rest + value).split(separator);
    rest = parts.pop() ?? "";
    yield* parts;
  }
}

/** @param {number} ms */
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
