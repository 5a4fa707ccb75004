// Tests the early rejection, before parsing, of bodies that are too large to store.
import { rejectOversizedBody, rejectOversizedObject } from '../../../apiserver/rest/size-limits.ts';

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

describe('the early check of an object above 1.5 MiB', () => {
  const limit = 1.5 * 2 ** 20;
  const [json, yaml, merge] = ['json', 'yaml', 'merge-patch+json'];
  function isRejected(check) {
    try {
      check();
      return false;
    } catch (error) {
      return error.code === 413 || error;
    }
  }
  const rejectsBody = (text, type) =>
    isRejected(() => rejectOversizedBody(Buffer.from(text), `application/${type}`));

  it.each([
    [json, ',', 50_000, false],
    [json, ',', 50_001, true],
    [json, '[]', 50_001, true],
    [yaml, '{', 50_001, true],
    [yaml, '\n', 50_001, true],
    [json, '\n', 50_001, false],
    ['vnd.kubernetes.protobuf', ',', 50_001, false],
    [json, '","', 50_001, true],
    [merge, '"\\","', 50_001, false],
    [merge, '"",', 50_001, true],
    [json, 'null,', 50_001, true],
    [merge, 'null ,', 150_000, false],
    [merge, 'null,', 150_001, true],
  ])('of %s with %j %i times rejects it: %s', (type, field, count, expected) => {
    expect(rejectsBody('x'.repeat(limit + 1) + field.repeat(count), type)).toBe(expected);
  });

  it.each([0, 1])(
    'counts an escape as one byte, and no whitespace (%i above the limit)',
    (excess) => {
      expect(
        rejectsBody(` \\u003c\\n${','.repeat(50_001).padStart(limit - 2 + excess, 'x')}`, json),
      ).toBe(excess > 0);
    },
  );

  it.each([
    [1, 1, 1, true],
    [0, 1, 1, false],
    [1, 0, 1, false],
    [1, 1, 0, false],
  ])(
    'needs the body (%i), the parsed value (%i) and its commas (%i) above their limits',
    (body, size, commas, expected) => {
      const value = ','.repeat(50_000 + commas).padEnd(limit - 2 + size, 'x');
      expect(isRejected(() => rejectOversizedObject(value, limit + body))).toBe(expected);
    },
  );
});
