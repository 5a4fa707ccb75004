// Checks decideStart on the whole product of its inputs, and then the text of each refusal.
import { resolve } from 'node:path';
import { decideOnCaller, decideStart } from '../../../../store/member/start/decide-start.ts';
import { diskCases, flagCases, targetCases, urlOf } from './start-cases.ts';

const decide = (flags, disk, target) =>
  decideStart(flagCases[flags], diskCases[disk], targetCases[target]);

const outcomeOf = ({ type, warning }) => (warning === undefined ? type : 'warn');

// With the usual flags. The columns are the disks below, and the letters are:
//   Create, Join, Wait, Serve, serve with a warning (?), rePair, refuse (x).
const letters = {
  C: 'create',
  J: 'join',
  W: 'wait',
  S: 'resume',
  '?': 'warn',
  P: 'repair',
  x: 'refuse',
};
const columns = [
  ['empty', 'database only'],
  ['alone', 'restored', 'alone after removals', 'alone, with a removal in its log'],
  ['with peers', 'learner', 'joining, without a snapshot', 'original running'],
  ['damaged, with peers', 'damaged, without a history', 'damaged and alone'],
].flat();
const usualOutcomes = `
  CC SSSS SSSx Pxx  none
  Wx ???? SSSx Pxx  silent
  xx ???? ???x Pxx  unusable
  xx xxxx ???x Pxx  rejected
  Jx SSSS SSSx Pxx  this process
  Jx xxxx SSSx Pxx  clone
  Jx xxxS SSSx Pxx  peer a
  Jx xx?S SSSx Pxx  a, without a quorum
  Jx xx?S SSSx Pxx  a, which knows of its removal
  Jx xxxx SSSx Pxx  a, which has removed b
  Jx xxxx SSSx Pxx  d, after the others were replaced
  Jx xxxx xSSx xxx  a, forced
  Jx xxxx ???x Pxx  unrelated cluster
  Jx xxxx ??Sx Pxx  same IDs, another history
  Jx xxxx xxxx xxx  recovered cluster
  Jx xxxx xx?x xxx  recovered from before b joined`;

function usualOutcome(disk, target) {
  const row = usualOutcomes.split('\n').find((line) => line.endsWith(`  ${target}`));
  return letters[row.replaceAll(' ', '')[columns.indexOf(disk)]];
}

const hasPeerList = (disk) => ['with peers', 'learner', 'original running'].includes(disk);
const withoutPeerFlags = (disk) =>
  hasPeerList(disk) || disk.startsWith('damaged') ? 'refuse' : undefined;
const asCopy = (disk) => (hasPeerList(disk) ? 'refuse' : undefined);

/** How other flags change the usual outcome. */
const changes = {
  usual: () => undefined,
  existing: (_disk, _target, usual) => (usual === 'create' ? 'join' : undefined),
  'no peer flags': withoutPeerFlags,
  'no flags': withoutPeerFlags,
  'new name': () => undefined,
  'new address': () => undefined,
  "peer's name": asCopy,
  'new name and address': asCopy,
  'new name and address, and no list': asCopy,
  'listed beside b': asCopy,
  'listed in place of b': (disk, target) => (target === 'none' ? undefined : asCopy(disk)),
  "peer's name and address": asCopy,
  forced: asForced,
  'forced, without peer flags': asForced,
};

/** --force-new-cluster ignores the peers, so it takes any intact data and never repairs. */
function asForced(disk, target) {
  if (disk.startsWith('damaged')) return 'refuse';
  return disk === 'original running' ? usualOutcome('with peers', target) : undefined;
}

describe('decideStart', () => {
  it.each(Object.keys(flagCases))('decides each disk and target with the flags "%s"', (flags) => {
    const outcomesOf = (find) =>
      Object.keys(diskCases).flatMap((disk) =>
        Object.keys(targetCases).map((target) => `${disk} / ${target}: ${find(disk, target)}`),
      );
    const expected = outcomesOf((disk, target) => {
      const usual = usualOutcome(disk, target);
      return changes[flags](disk, target, usual) ?? usual;
    });
    expect(outcomesOf((disk, target) => outcomeOf(decide(flags, disk, target)))).toEqual(expected);
  });

  it("joins with the target's status, and waits or warns with its reason", () => {
    expect(decide('usual', 'empty', 'peer a').status).toBe(targetCases['peer a'].status);
    expect(decide('usual', 'empty', 'silent').reason).toBe('FILE: connection refused');
    expect(decide('usual', 'alone', 'silent').warning).toBe('FILE: connection refused');
    expect(decide('usual', 'with peers', 'rejected').warning).toBe('FILE: Unauthorized');
    expect(decide('usual', 'with peers', 'unusable').warning).toBe('FILE: does not exist');
    expect(decide('usual', 'alone after removals', 'a, without a quorum').warning).toMatch(
      'removed',
    );
  });

  it('accepts a name that two members already share, and a member that has no name yet', () => {
    const disk = diskCases['with peers'];
    const twins = { ...disk, peers: disk.peers.map((peer) => ({ ...peer, name: 'b' })) };
    expect(decideStart(flagCases.usual, twins, targetCases.none)).toEqual({ type: 'resume' });
    const unnamed = { ...disk, self: { ...disk.self, name: '' } };
    expect(decideStart(flagCases['new address'], unnamed, targetCases.none).type).toBe('resume');
  });

  const moveAside =
    'run "mv /data/member /data/member.$(date +%s)" and start this server again with --join';
  it.each([
    ['usual', 'empty', 'rejected', 'cannot join through FILE: Unauthorized', 'needs a new token'],
    ['usual', 'database only', 'peer a', 'a database but no write-ahead log', moveAside],
    [
      'usual',
      'restored',
      'peer a',
      'another server (it is in another cluster, of a, b, c)',
      moveAside,
    ],
    ['usual', 'alone', 'peer a', 'a cluster of its own', 'for name in member pki published; do'],
    ['usual', 'alone', 'rejected', 'a cluster of its own', 'or omit --join'],
    [
      'usual',
      'restored',
      'peer a',
      'If this server was recovered',
      'start this server before them',
    ],
    ['usual', 'with peers', 'recovered cluster', 'this data is outdated', moveAside],
    ['new address', 'original running', 'none', `running at ${urlOf('b')}`, moveAside],
    ['new name and address', 'with peers', 'peer a', 'belongs to member b, not to d', moveAside],
    ["peer's name and address", 'with peers', 'none', 'b, not to c', 'start it with --name=b'],
    ["peer's name", 'with peers', 'none', 'another member is named c', '--name=b'],
    ['no flags', 'with peers', 'none', 'peer flags', `--name=b --listen-peer-urls=${urlOf('b')}`],
    ['forced', 'damaged, with peers', 'none', 'the database is damaged', ''],
  ])('names the cause and the advice for %s / %s / %s', (flags, disk, target, cause, advice) => {
    const { reason } = decide(flags, disk, target);
    expect(reason).toContain(cause);
    expect(reason).toContain(advice);
  });

  it('gives the absolute, quoted path of the data directory in a command', () => {
    const flags = { ...flagCases.usual, dataDir: 'my data/' };
    const { reason } = decideStart(flags, diskCases.restored, targetCases.clone);
    const path = `'${resolve('my data')}'/member`;
    expect(reason).toContain(`mv ${path} ${path}.$(date +%s)`);
  });
});

describe('decideOnCaller', () => {
  it.each([
    ['alone', 'refuse', 'refuse'],
    ['restored', 'refuse', 'ignore'],
    ['alone after removals', 'refuse', 'ignore'],
    ['with peers', 'ignore', 'ignore'],
    ['joining, without a snapshot', 'ignore', 'ignore'],
  ])('%s: %s if the caller has a leader, and %s if not', (disk, ...expected) => {
    const decisions = [true, false].map((hasLeader) =>
      decideOnCaller(flagCases.usual, diskCases[disk], { urls: [urlOf('a')], hasLeader }),
    );
    expect(decisions.map(({ type }) => type)).toEqual(expected);
  });

  it('names the caller, and both ways to go on', () => {
    const caller = { urls: [urlOf('a')], hasLeader: true };
    expect(decideOnCaller(flagCases.usual, diskCases.alone, caller).reason).toMatch(
      /the member at http:\/\/a:2380 expects .* --join\. To keep this data instead, stop the members/,
    );
  });
});
