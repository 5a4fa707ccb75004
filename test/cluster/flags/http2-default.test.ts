import { expect, it } from '@jest/globals';
import { parseFlags } from '../../../cluster/flags/config.js';
import { servesHttp2ByDefault } from '../../../cluster/flags/http2-default.js';

it.each([
  ['127.0.0.1', '20.19.0', true],
  ['::1', '22.12.0', true],
  ['0.0.0.0', '20.19.0', false],
  ['::', '22.12.0', false],
  ['::1:2', '22.12.0', false],
  ['10.127.0.1', '22.12.0', false],
  ['0.0.0.0', '24.0.0', true],
])('the HTTP/2 default on %s with Node.js %s is %s', (address, version, expected) => {
  expect(servesHttp2ByDefault(address, version)).toBe(expected);
});

it.each([
  [[], 500],
  [['--disable-http2-serving=true'], 0],
  [['--disable-http2-serving=false', '--bind-address=0.0.0.0'], 500],
  [['--http2-max-streams-per-connection=7'], 7],
])('the flags %j allow %d HTTP/2 streams', (flags, expected) => {
  expect(parseFlags(flags).maxHttp2Streams).toBe(expected);
});
