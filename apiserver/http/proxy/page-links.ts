// Rewrites the links of an HTML page that a proxy subresource returns, so that they lead through the
// proxy again. It is loaded on first use.
import type { IncomingMessage } from 'node:http';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { Tokenizer } from 'htmlparser2';

export type RewriteUrl = (url: string) => string;

/**
 * A page is held in memory until it ends, and is rewritten in one step. So one that is larger than
 * this, before or after rewriting, is passed on unchanged.
 */
export const maxPageBytes = 2 * 2 ** 20;

/** The attributes that hold a URL, each with the elements in which kube-apiserver rewrites it. */
const urlAttributes: ReadonlyMap<string, readonly string[]> = new Map([
  ['action', ['form']],
  ['background', ['body']],
  ['cite', ['blockquote', 'del', 'ins', 'q']],
  ['classid', ['object']],
  ['codebase', ['applet', 'object']],
  ['data', ['object']],
  ['formaction', ['button', 'input']],
  ['href', ['a', 'area', 'base', 'link']],
  ['icon', ['command']],
  ['longdesc', ['frame', 'iframe', 'img']],
  ['manifest', ['html']],
  ['poster', ['video']],
  ['profile', ['head']],
  ['src', ['audio', 'embed', 'frame', 'iframe', 'img', 'input', 'script', 'source', 'video']],
  ['usemap', ['img', 'input', 'object']],
]);

const ignore = (): void => undefined;

/** Changes nothing but the URLs. `rewriteUrl` gets each as it is written, with its entities. */
export function rewriteLinks(html: string, rewriteUrl: RewriteUrl): string {
  let result = '';
  let copiedLength = 0;
  let element = '';
  let attribute = '';
  const tokenizer: Tokenizer = new Tokenizer(
    { decodeEntities: false },
    {
      onopentagname(start, end): void {
        element = html.slice(start, end).toLowerCase();
      },
      onattribname(start, end): void {
        attribute = html.slice(start, end).toLowerCase();
      },
      onattribdata(start, end): void {
        if (urlAttributes.get(attribute)?.includes(element) !== true) return;
        result += html.slice(copiedLength, start) + rewriteUrl(html.slice(start, end));
        copiedLength = end;
        if (result.length > maxPageBytes) tokenizer.pause();
      },
      onattribend: ignore,
      onattribentity: ignore,
      oncdata: ignore,
      onclosetag: ignore,
      oncomment: ignore,
      ondeclaration: ignore,
      onend: ignore,
      onopentagend: ignore,
      onprocessinginstruction: ignore,
      onselfclosingtag: ignore,
      ontext: ignore,
      ontextentity: ignore,
    },
  );
  tokenizer.write(html);
  tokenizer.end();
  result += html.slice(copiedLength);
  return result.length > maxPageBytes ? html : result;
}

/** Yields the page uncompressed. Its Content-Encoding must be gzip or absent. */
export async function* rewritePage(
  message: IncomingMessage,
  rewriteUrl: RewriteUrl,
): AsyncGenerator<Uint8Array> {
  const isCompressed = message.headers['content-encoding'] !== undefined;
  // The loop below receives an error of either stream.
  const page: AsyncIterable<Uint8Array> = isCompressed
    ? pipeline(message, createGunzip(), ignore)
    : message;
  const chunks: Uint8Array[] = [];
  let pageBytes = 0;
  for await (const chunk of page) {
    chunks.push(chunk);
    pageBytes += chunk.length;
    if (pageBytes > maxPageBytes) yield takeAll(chunks);
  }
  yield rewriteBytes(takeAll(chunks), rewriteUrl);
}

/**
 * Empties `chunks`. The memory budget counts only what has been written to the response, so nothing
 * may stay here while the server waits for the client.
 */
const takeAll = (chunks: Uint8Array[]): Buffer => Buffer.concat(chunks.splice(0));

/** Latin-1 keeps every byte, so the page's own character encoding does not matter. */
const rewriteBytes = (page: Buffer, rewriteUrl: RewriteUrl): Buffer =>
  Buffer.from(rewriteLinks(page.toString('latin1'), rewriteUrl), 'latin1');
