import { warnIfProxyIsUnusable } from '../../../cli/process/proxy-warning.ts';

it.each([
  [{ https_proxy: 'socks5://ann:secret@127.0.0.1:1' }, [/^HTTPS_PROXY is a socks5:[^@]*$/]],
  [{ HTTPS_PROXY: 'http://[' }, [/^HTTPS_PROXY is not a valid URL$/]],
  [{ HTTPS_PROXY: 'socks5://127.0.0.1:1', NO_PROXY: '*' }, []],
  [{ HTTPS_PROXY: '127.0.0.1:1' }, []],
  [{}, []],
])('warnIfProxyIsUnusable with %j logs %s', (env, patterns) => {
  const reasons = [];
  warnIfProxyIsUnusable((_message, { reason }) => reasons.push(reason), env);
  expect(reasons).toEqual(patterns.map((pattern) => expect.stringMatching(pattern)));
});
