import { JsonStreamSplitter } from '../../../../store/etcd-server/http/json-stream-splitter.ts';

describe('JsonStreamSplitter', () => {
  it('rejects input that exceeds the maximum nesting depth', () => {
    const nested = (levels: number): Uint8Array =>
      Buffer.from('{"a":'.repeat(levels) + '1' + '}'.repeat(levels));
    expect(new JsonStreamSplitter(1e6).push(nested(1_000))).toHaveLength(1);
    expect(() => new JsonStreamSplitter(1e6).push(nested(20_000))).toThrow('exceeded max depth');
  });
});
