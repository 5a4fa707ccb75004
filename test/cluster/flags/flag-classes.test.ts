import { flags, parseFlags } from '../../../cluster/flags/config.ts';
import { flagClasses } from '../../../cluster/flags/flag-classes.ts';

const sharedFlagsOf = (...argv) =>
  parseFlags(['--listen-peer-urls=http://127.0.0.1:2380', ...argv]).sharedFlags;

it('each flag of serve is in exactly one class', () => {
  expect(Object.values(flagClasses).flat().sort()).toEqual(Object.keys(flags).sort());
});

it('flags with the same effect are described alike', () => {
  const defaults = [
    '--authorization-mode=RBAC',
    '--anonymous-auth=true',
    '--api-audiences=https://kubernetes.default.svc.cluster.local',
    '--event-ttl=60m',
  ];
  expect(sharedFlagsOf(...defaults)).toEqual(sharedFlagsOf());
  expect(sharedFlagsOf('--authorization-mode=Node,RBAC')).toEqual(
    sharedFlagsOf('--authorization-mode=RBAC,Node'),
  );
});

it('a file is described only as set, and any other value as text', () => {
  expect(
    sharedFlagsOf('--token-auth-file=tokens.csv', '--authorization-mode=RBAC,Node'),
  ).toMatchObject({
    'token-auth-file': 'set',
    'client-ca-file': 'not set',
    'authorization-mode': 'Node,RBAC',
    'allow-privileged': 'true',
  });
});
