// Tests the early rejection, before parsing, of bodies that are too large to store.
import { expect, it } from '@jest/globals';
import { rejectOversizedBody } from '../../../apiserver/rest/size-limits.js';

const patch = 'application/merge-patch+json';

const read = (body: string, mediaType: string) => () => {
  rejectOversizedBody(Buffer.from(body), mediaType);
};

it('rejects a patch with a million numbers, but accepts one that deletes 100,000 keys', () => {
  expect(read(`{"unknown":[${'1,'.repeat(1_000_000)}1]}`, patch)).toThrow('too large');
  const nulls = (length: number): string => {
    const entries = Array.from({ length }, (_, at) => `"member-${at}" : null`);
    return `{"data":{${entries.join(' , ')}}}`;
  };
  expect(read(nulls(100_000), patch)).not.toThrow();
  expect(read(nulls(100_000), 'application/json')).toThrow('too large');
  expect(read(nulls(150_002), patch)).toThrow('too large');
});

it('accepts a JSON Patch that tests and replaces a long string with many commas', () => {
  const [before, after] = ['1', '2'].map((cell) => `${cell},\\"a\\",`.repeat(110_000));
  const steps = `[{"op":"test","path":"/data/a","value":"${before}"},{"op":"replace","path":"/data/a","value":"${after}"}]`;
  expect(() => JSON.parse(steps) as unknown).not.toThrow();
  expect(read(steps, 'application/json-patch+json')).not.toThrow();
});
