// Checks that large YAML bodies are parsed in a worker thread with the same results and errors as
// on the main thread.
import { clearImmediate, setImmediate } from 'node:timers';
import { parseLargeYaml } from '../../../apiserver/rest/yaml-worker-client.ts';
import { decodeValue, type Decoded } from '../../../apiserver/schema/decode.ts';

const header = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n';
const long = `${header}data:\n${'  a: "1"\n'.repeat(10_000)}`;
const { signal } = new AbortController();

const read = (text: string, until = signal, userName = 'ann'): Promise<Decoded> | undefined =>
  parseLargeYaml(
    {
      body: Buffer.from(text),
      signal: until,
      user: { name: userName, uid: '', groups: [], extra: {} },
    },
    'ConfigMap',
  );
const readHere = (text: string): Decoded =>
  decodeValue(Buffer.from(text), 'application/yaml', 'ConfigMap');

describe('parseLargeYaml', () => {
  let iterations = 0;
  let next: NodeJS.Immediate;
  const count = (): void => {
    iterations++;
    next = setImmediate(count);
  };
  beforeEach(() => {
    iterations = 0;
    next = setImmediate(count);
  });
  afterEach(() => {
    clearImmediate(next);
  });

  it('returns the same result without blocking the event loop', async () => {
    const text = `${long}  n: 12345678901234567890\n  t: "\\x41\\u0000\\n"\n  l: |\n${'    x\n\n'.repeat(100)}`;
    expect(await read(text)).toEqual(readHere(text));
    expect(iterations).toBeGreaterThan(2);
  });

  it('rejects with the same error', async () => {
    const text = `${long}  x: *nobody\n`;
    const rejection = await read(text)?.catch((error: unknown) => error);
    // Safe because the test fails if the value is not an Error.
    expect(() => readHere(text)).toThrow((rejection as Error).message);
    expect(rejection).toMatchObject({ code: 400, reason: 'BadRequest' });
  });

  it('rejects YAML that is too large when converted to JSON', async () => {
    const keys = Array.from({ length: 200_000 }, (_, i) => i.toString(36));
    const rejection = await read(`${header}data: {${keys.join()}}`)?.catch(
      (error: unknown) => error,
    );
    expect(rejection).toMatchObject({ code: 413, reason: 'RequestEntityTooLarge' });
  });

  it('leaves short bodies to the caller and parses JSON without a worker', async () => {
    expect(read(header)).toBeUndefined();
    const object = { data: { a: 'x'.repeat(100_000) } };
    expect(await read(JSON.stringify(object))).toEqual({ value: object, duplicates: [] });
    expect(iterations).toBe(0);
  });

  it('parses one body at a time and drops an aborted request immediately', async () => {
    const abortController = new AbortController();
    const ends: string[] = [];
    const recordCompletion = async (
      name: string,
      reading: Promise<unknown> | undefined,
    ): Promise<unknown> => {
      const end = await reading?.catch((error: unknown) => error);
      ends.push(name);
      return end;
    };
    const all = [
      recordCompletion('first', read(long)),
      recordCompletion('left', read(long, abortController.signal)),
      recordCompletion('third', read(long)),
    ];
    abortController.abort(new Error('gone'));
    const [first, left, third] = await Promise.all(all);
    expect(ends).toEqual(['left', 'first', 'third']);
    expect(left).toEqual(new Error('gone'));
    expect(first).toEqual(third);
  });

  it('serves users round-robin', async () => {
    const ends: string[] = [];
    const reading = async (userName: string): Promise<void> => {
      await read(long, signal, userName);
      ends.push(userName);
    };
    await Promise.all(['ann', 'ann', 'ann', 'ann', 'bob'].map(reading));
    expect(ends).toEqual(['ann', 'ann', 'bob', 'ann', 'ann']);
  });
});
