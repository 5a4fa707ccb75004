// Tests anonymous authentication where both the flags and --authentication-config have a say.
import { parseFlags } from '../../../../cluster/flags/config.ts';
import { createAuthenticators } from '../../../../cluster/server/auth/authenticators.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { useFiles } from '../../../support/use-files.ts';

async function anonymousModeOf(flags, anonymous) {
  useFiles({
    'authentication.json': JSON.stringify({
      apiVersion: 'apiserver.config.k8s.io/v1',
      kind: 'AuthenticationConfiguration',
      anonymous,
    }),
  });
  const lifetime = new AbortController();
  onTestFinished(() => lifetime.abort());
  const config = parseFlags(['--authentication-config=authentication.json', ...flags]);
  const deps = { clock: new SteppedClock(), lifetime, log: () => undefined };
  return (await createAuthenticators(config, deps)).anonymous;
}

it.each([
  [[], undefined, 'all'],
  [['--anonymous-auth=false'], undefined, 'none'],
  [['--authorization-mode=AlwaysAllow'], undefined, 'public-paths'],
  [[], { enabled: false }, 'none'],
  [[], { enabled: true }, 'all'],
  [[], { enabled: true, conditions: [{ path: '/livez' }] }, new Set(['/livez'])],
])('the flags %j and the section %j give the mode %p', async (flags, section, expected) => {
  expect(await anonymousModeOf(flags, section)).toEqual(expected);
});

it('--anonymous-auth is rejected if the file also has the section', async () => {
  await expect(anonymousModeOf(['--anonymous-auth=false'], { enabled: true })).rejects.toThrow(
    '--anonymous-auth',
  );
});
