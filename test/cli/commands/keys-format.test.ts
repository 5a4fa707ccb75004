import { describeReplacement, formatKeyStatus } from '../../../cli/commands/keys-format.ts';

const nowMs = Date.parse('2026-11-22T12:00:00Z');
const key = (type, id, more = {}) => ({
  type,
  id,
  createdAt: '2026-11-19T12:00:00Z',
  members: ['a', 'b'],
  ...more,
});
const member = (name, more = {}) => ({ name, peerUrls: [`https://${name}.test:2380`], ...more });
const recoveryKey = key('recovery', 'r1', { createdAt: null, members: [] });

const statusOf = (changes) => ({
  keys: [key('ca', 'c1')],
  unencryptedSecrets: 0,
  members: [member('a'), member('b')],
  otherCredentials: [],
  running: null,
  keptFiles: [],
  ...changes,
});

/** Returns the lines below the table. */
function notesOf(changes): string[] {
  const status = statusOf(changes);
  const lines = formatKeyStatus(status, nowMs).split('\n');
  return lines.slice(1 + status.keys.length);
}

const noSecrets = 'There are no Secrets, and no managed key to encrypt them.';

describe('formatKeyStatus', () => {
  it('shows each key with its age, its members and its use', () => {
    const keys = [
      key('ca', 'c1'),
      key('service-account', 's1', { members: ['a'] }),
      // The server's clock is ahead of the client's.
      key('front-proxy-ca', 'f1', { createdAt: '2026-11-22T12:05:00Z' }),
      key('encryption', 'e2', { secrets: 1 }),
      key('encryption', 'e1', { secrets: 0 }),
      recoveryKey,
    ];
    expect(formatKeyStatus(statusOf({ keys }), nowMs).split('\n')).toEqual([
      'KEY               ID    AGE   MEMBERS   NEEDED FOR',
      'ca                c1    3d    a,b       certificates and join tokens',
      'service-account   s1    3d    a         ServiceAccount tokens',
      'front-proxy-ca    f1    0s    a,b       extension API servers',
      'encryption        e2    3d    a,b       1 Secret',
      'encryption        e1    3d    a,b       0 Secrets',
      'recovery          r1    -     -         snapshots',
      'Every Secret is encrypted.',
    ]);
  });

  it.each([[[]], [[key('encryption', 'e1')]]])('counts unencrypted Secrets: case %#', (keys) => {
    expect(notesOf({ keys, unencryptedSecrets: 2 })).toEqual([
      'Not encrypted: 2 Secrets. To change that, run frontdesk keys encrypt.',
    ]);
  });

  it('warns of a trusted key without a member, unless a member that may have it is silent', () => {
    const keys = [key('service-account', 's1', { members: [] })];
    expect(notesOf({ keys })).toEqual([
      'A key that no member uses is still trusted. To revoke it, run frontdesk keys replace.',
      noSecrets,
    ]);
    const members = [member('a'), member('b', { problem: 'is unreachable' })];
    expect(notesOf({ keys, members })).toEqual(['b is unreachable.', noSecrets]);
  });

  it('does not warn of an encryption key of the file, which lists no members', () => {
    const keys = [key('encryption', 'key1', { members: [], secrets: 3 })];
    expect(notesOf({ keys })).toEqual(['Every Secret is encrypted.']);
  });

  it.each([
    ['100 of 250', 'keys encrypt is running: Encrypting the Secrets. 100 of 250'],
    ['', 'keys encrypt is running: Encrypting the Secrets.'],
  ])('shows a running command with the detail "%s"', (detail, line) => {
    const running = { command: 'encrypt', step: 'Encrypting the Secrets', detail };
    expect(notesOf({ running })).toEqual([noSecrets, line]);
  });

  it('lists the kept files, and escapes control characters from the server', () => {
    expect(notesOf({ keptFiles: [{ member: 'b', path: '/data/\x1b[2J' }] })).toEqual([
      noSecrets,
      expect.stringContaining('These files may hold earlier copies of Secrets.'),
      '  b: /data/^[[2J',
    ]);
  });
});

describe('describeReplacement', () => {
  const usual = [
    'Every certificate, kubeconfig and token that the cluster has issued will become invalid.',
    'These members will get the new keys:',
    '  a https://a.test:2380',
    '  b https://b.test:2380',
  ];

  it('lists the members that will get the keys', () => {
    expect(describeReplacement(statusOf({}))).toEqual(usual);
  });

  it('names the recovery key, and the credentials that stay valid', () => {
    const otherCredentials = ['--client-ca-file', '--token-auth-file'];
    expect(describeReplacement(statusOf({ keys: [recoveryKey], otherCredentials }))).toEqual([
      ...usual,
      'Snapshots will seal them to the recovery key r1.',
      'The credentials of these flags will stay valid: --client-ca-file, --token-auth-file',
    ]);
  });
});
