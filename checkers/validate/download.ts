// Downloads the CRDs and schemas at the URLs that the user gives, through a cache on disk.
import { createHash, randomUUID } from 'node:crypto';
import { mkdir, readFile, rename, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { systemClock } from '../../runtime/clock.js';
import { errorMessage } from '../../runtime/error-message.js';
import { userCacheDir } from '../../runtime/user-cache-dir.js';

const timeoutMs = 30_000;
const maxAgeMs = 24 * 3600_000;
const maxBytes = 32 << 20;

/**
 * Resolves to undefined for a 404. A body is cached only if `parse` accepts it, so that an error
 * page does not outlast its cause.
 */
export async function download<T>(
  url: string,
  parse: (text: string) => T,
  signal: AbortSignal | undefined,
): Promise<T | undefined> {
  const file = join(
    userCacheDir(),
    'frontdesk',
    'schemas',
    createHash('sha256').update(url).digest('hex'),
  );
  try {
    if (systemClock.now() - (await stat(file)).mtimeMs < maxAgeMs)
      return parse(await readFile(file, 'utf8'));
  } catch {
    // A missing or damaged entry is downloaded again.
  }
  const text = await fetchText(url, signal);
  if (text === undefined) return undefined;
  const parsed = parse(text);
  try {
    const temporary = `${file}.${randomUUID()}`;
    await mkdir(dirname(file), { recursive: true });
    await writeFile(temporary, text, { mode: 0o600 });
    await rename(temporary, file);
  } catch {
    // An unwritable cache only makes the next run slower.
  }
  return parsed;
}

async function fetchText(
  url: string,
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  const { username, password } = new URL(url);
  if (username + password !== '')
    throw new Error('a user or a password in the URL is not supported');
  const timeout = AbortSignal.timeout(timeoutMs);
  try {
    const response = await fetch(url, {
      signal: signal === undefined ? timeout : AbortSignal.any([signal, timeout]),
    });
    if (!response.ok) {
      await response.body?.cancel();
      if (response.status === 404) return undefined;
      throw new Error(`the server returned ${response.status}`);
    }
    const body: AsyncIterable<Uint8Array> | Uint8Array[] = response.body ?? [];
    const chunks: Uint8Array[] = [];
    let size = 0;
    for await (const chunk of body) {
      size += chunk.length;
      if (size > maxBytes) throw new Error(`it is larger than ${maxBytes >> 20} MiB`);
      chunks.push(chunk);
    }
    return new TextDecoder().decode(Buffer.concat(chunks));
  } catch (error) {
    // fetch() keeps the reason, such as a refused connection, in the cause.
    const reason = error instanceof Error && error.cause instanceof Error ? error.cause : error;
    throw new Error(
      timeout.aborted ? `no response within ${timeoutMs / 1000} s` : errorMessage(reason),
      { cause: error },
    );
  }
}
