// Subcommands such as `frontdesk learn kill leader`, which send a control command to the console.
import { UsageError } from '../../runtime/options/flag-parser.ts';
import {
  breakpoints,
  storageActions,
  type Fault,
  type ControlCommand,
  type StorageAction,
} from '../../console/events.ts';
import { connect, createClient, type ClientHost } from '../client/host.ts';
import { challenges } from '../../console/lessons/challenges/challenges.ts';
import { ChallengeSetup, type LearnDeps } from './challenge-setup.ts';

const faultCommand =
  (kind: Fault) =>
  (member: string): ControlCommand => ({ type: 'fault', member, fault: kind });

function holdCommand(word: string): ControlCommand {
  const breakpoint = breakpoints.find((each) => each === word);
  if (breakpoint === undefined) throw new UsageError(argumentErrors.breakpoint);
  return { type: 'hold', breakpoint, client: 'kubectl' };
}

interface Subcommand {
  /** The kind of arguments. The command is sent once per argument, or once if it takes none. */
  readonly argumentType: 'members' | 'member' | 'file' | 'key' | 'breakpoint' | 'nothing';
  readonly command: (word: string) => ControlCommand;
}

const storageCommand = (action: StorageAction): Subcommand => ({
  argumentType: 'nothing',
  command: () => ({ type: 'storage', action }),
});

const subcommands: Readonly<Record<string, Subcommand>> = {
  kill: { argumentType: 'members', command: faultCommand('kill') },
  pause: { argumentType: 'members', command: faultCommand('pause') },
  'cut-off': { argumentType: 'members', command: faultCommand('cut off') },
  'cut-off-at-write': {
    argumentType: 'member',
    command: (member) => ({ type: 'cut-off-at-write', member }),
  },
  'slow-disk': { argumentType: 'members', command: faultCommand('slow disk') },
  heal: { argumentType: 'members', command: (member) => ({ type: 'heal', member }) },
  hold: { argumentType: 'breakpoint', command: holdCommand },
  release: { argumentType: 'nothing', command: () => ({ type: 'release', id: '' }) },
  link: { argumentType: 'nothing', command: () => ({ type: 'link' }) },
  compact: { argumentType: 'nothing', command: () => ({ type: 'compact', revision: 0 }) },
  'start-controllers': {
    argumentType: 'nothing',
    command: () => ({ type: 'controllers', isRunning: true }),
  },
  'stop-controllers': {
    argumentType: 'nothing',
    command: () => ({ type: 'controllers', isRunning: false }),
  },
  'lag-watches': { argumentType: 'nothing', command: () => ({ type: 'lag' }) },
  'stall-watches': { argumentType: 'nothing', command: () => ({ type: 'stall' }) },
  restore: { argumentType: 'file', command: (file) => ({ type: 'restore', file }) },
  read: { argumentType: 'key', command: (key) => ({ type: 'read', key }) },
  bytes: { argumentType: 'key', command: (key) => ({ type: 'bytes', key }) },
  ...Object.fromEntries(storageActions.map((action) => [action, storageCommand(action)])),
  check: { argumentType: 'nothing', command: () => ({ type: 'check' }) },
};

/** These subcommands send one command for all their members. */
const groupCommands = [
  'time-out',
  'cut-link',
  'heal-link',
  'partition',
  'partition-at-write',
] as const;

const usage = `expected one of ${[...Object.keys(subcommands), ...groupCommands].join(', ')}, challenge`;
const argumentErrors = {
  members: 'specify a member: leader, follower, member-1, …',
  member: 'specify one member: leader, follower, member-1, …',
  file: 'specify one snapshot file',
  key: 'specify one key, such as /registry/namespaces/default',
  breakpoint: `specify where to hold the next write: ${breakpoints.join(', ')}`,
} as const;

export async function runControlCommand(
  [name = '', ...words]: readonly string[],
  host: ClientHost,
  deps: LearnDeps,
): Promise<number> {
  if (name === 'challenge') return runChallenge(words, host, deps);
  const type = groupCommands.find((each) => each === name);
  if (type !== undefined) {
    if (words.length === 0) throw new UsageError(argumentErrors.members);
    host.stdout(`${await deps.send({ type, members: words })}\n`);
    return 0;
  }
  const subcommand = Object.hasOwn(subcommands, name) ? subcommands[name] : undefined;
  if (subcommand === undefined) throw new UsageError(usage);
  const args = words.length === 0 && name === 'heal' ? ['all'] : words;
  const { argumentType, command } = subcommand;
  if (argumentType === 'nothing' && args.length > 0)
    throw new UsageError(`${name} takes no arguments`);
  if (
    argumentType !== 'nothing' &&
    (args.length === 0 || (argumentType !== 'members' && args.length > 1))
  )
    throw new UsageError(argumentErrors[argumentType]);
  const commands = (argumentType === 'nothing' ? [''] : args).map(command);
  if (name === 'link') host.protectStdout?.();
  for (const each of commands) host.stdout(`${await deps.send(each)}\n`);
  if (name === 'heal' && args.includes('all')) {
    await waitForLeader(host);
    await deps.send({ type: 'await-recovery' });
  }
  return 0;
}

async function runChallenge(
  words: readonly string[],
  host: ClientHost,
  deps: LearnDeps,
): Promise<number> {
  const number = Number(words.join(' '));
  const challenge = challenges[number - 1];
  if (challenge === undefined)
    throw new UsageError(`specify a challenge from 1 to ${challenges.length}`);
  // The setup deletes objects, and another tool may have switched the kubeconfig's context.
  const serverUrl = await deps.readServerUrl();
  const config = await host.kubeconfigs.read(undefined, {});
  if (config.cluster.server !== serverUrl)
    throw new Error(
      `the current context points to ${config.cluster.server}, but frontdesk learn runs at ${serverUrl}`,
    );
  await deps.send({ type: 'prepare-challenge', number });
  await waitForLeader(host);
  await deps.send({ type: 'await-recovery' });
  const client = await createClient(host, config, {});
  try {
    const setup = new ChallengeSetup(client, deps);
    for (const action of challenge.setup) await setup.run(action);
    host.stdout(`${await deps.send({ type: 'challenge', number, revision: setup.revision })}\n`);
    const { counter } = challenge;
    if (counter === undefined) return 0;
    for await (const count of setup.increment(counter))
      host.stdout(`${counter.manager} wrote ${counter.entry}: ${count}\n`);
    return 0;
  } finally {
    client.close();
  }
}

const maxLeaderWaitMs = 30_000;
const retryMs = 200;

/** Waits until the server is ready, so that the user's next command finds a leader. */
async function waitForLeader(host: ClientHost): Promise<void> {
  const client = await connect(host, {});
  const deadlineMs = Date.now() + maxLeaderWaitMs;
  try {
    for (;;) {
      try {
        await client.send({ path: '/readyz' });
        return;
      } catch (cause) {
        if (Date.now() >= deadlineMs)
          throw new Error('the members have not elected a leader yet', { cause });
        await client.pause(retryMs);
      }
    }
  } finally {
    client.close();
  }
}
