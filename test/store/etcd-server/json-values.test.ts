// Bodies of the gateway, cut into the JSON objects in them.
import { describe, expect, it } from '@jest/globals';
import { JsonValues } from '../../../store/etcd-server/http/json-stream-splitter.js';

describe('a body of the gateway', () => {
  it('is refused when it nests deeper than a call stack reaches', () => {
    const nested = (levels: number): Uint8Array =>
      Buffer.from('{"a":'.repeat(levels) + '1' + '}'.repeat(levels));
    expect(new JsonValues(1e6).push(nested(1_000))).toHaveLength(1);
    expect(() => new JsonValues(1e6).push(nested(20_000))).toThrow('exceeded max depth');
  });
});
