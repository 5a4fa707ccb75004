import { shareLastResult } from '../../../../apiserver/http/response/share-last-result.ts';

describe('shareLastResult', () => {
  const [a, b, c] = ['a', 'b', 'c'].map((text) => Buffer.from(text));
  const join = shareLastResult((frames) => Buffer.concat(frames));

  it('returns one copy for consecutive calls with the same frames', () => {
    expect(join([a, b])).toBe(join([a, b]));
  });

  it('joins again if a frame is added, removed, replaced or moved', () => {
    const batches = [[a, b], [a, b, c], [a, b], [a, c], [c, a], [c]];
    expect(batches.map((frames) => String(join(frames))).join(' ')).toBe('ab abc ab ac ca c');
  });
});
