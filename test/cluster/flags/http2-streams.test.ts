import { parseFlags } from '../../../cluster/flags/config.ts';

it.each([
  [[], 500],
  [['--disable-http2-serving=true'], 0],
  [['--bind-address=0.0.0.0'], 500],
  [['--http2-max-streams-per-connection=7'], 7],
])('the flags %j allow %d HTTP/2 streams', (flags, expected) => {
  expect(parseFlags(flags).maxHttp2Streams).toBe(expected);
});
