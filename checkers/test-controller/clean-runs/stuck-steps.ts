// Finds the steps that end in a failure even in the clean runs. For example, a database operator
// may wait forever for a connection to its Pods, in which no container runs. The faults are then
// tested against that failure, and "Passed" says little about the code that comes after it, so the
// report says so.
import { getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { isRejected, writeVerbs } from '../../../cluster/test-controls/match.js';
import type { Baseline } from '../compare/baseline.js';
import type { Checkpoint } from '../compare/checkpoint.js';
import { masks } from '../model/masks.js';
import type { SweepNote } from '../model/remark-types.js';
import { describeStep, type Step } from '../model/scenario.js';
import { condenseLine, describeRequest, isErrorLine, shapeOfLine } from '../run/evidence.js';

export interface StuckStep {
  /** The cause in plain words, for the line with the verdict. */
  readonly reason: string;
  readonly note: SweepNote;
}

/** An indication that the controller is stuck, such as an error that it keeps logging. */
interface Sign {
  readonly reason: string;
  /** The observation, such as a line of the log. */
  readonly evidence: string;
}

/** Returns one entry for each distinct cause, at the first step that shows it. */
export function findStuckSteps(baseline: Baseline, steps: readonly Step[]): StuckStep[] {
  const byReason = new Map<string, StuckStep>();
  for (const [index, step] of steps.entries()) {
    const signsByRun = baseline.checkpoints(index).map((it) => findSigns(it, baseline));
    const isStuckInEveryRun = signsByRun.every((signs) => signs.length > 0);
    const [signsOfFirstRun = []] = signsByRun;
    const [sign] = signsOfFirstRun;
    if (!isStuckInEveryRun || sign === undefined) continue;
    const { reason, evidence } = sign;
    const message = `the clean runs look stuck in ${describeStep(step)}: ${evidence}; assuming that this is the intended result`;
    // `shapeOfLine` removes numbers and IDs, so that a cause that recurs is listed once.
    const key = shapeOfLine(reason);
    if (byReason.has(key)) continue;
    byReason.set(key, { reason, note: { assumption: 'clean-runs-stuck', message } });
  }
  return [...byReason.values()];
}

/** The signs that name a cause come before those that may only be its effect. */
const findSigns = (checkpoint: Checkpoint, baseline: Baseline): Sign[] => [
  ...findUnansweredCommands(checkpoint),
  ...findRejectedWrites(checkpoint),
  ...findUnreachablePods(checkpoint),
  ...findRepeatedError(checkpoint),
  ...findFailingConditions(checkpoint, baseline),
];

/** A simulated Pod answers 400 to each command for which the scenario has no rule. */
function findUnansweredCommands({ requests }: Checkpoint): Sign[] {
  const last = requests.findLast(({ subresource }) => subresource === 'exec');
  if (last?.code !== 400) return [];
  const command = last.command?.join(' ') ?? '';
  return [
    {
      reason: 'the controller runs a command in a Pod, and no --exec rule answers it',
      evidence: `no --exec rule answers the command "${command}" in Pod ${last.name}`,
    },
  ];
}

/** A 404 or a 409 is part of normal work, and so is a rejection that a later request makes up for. */
function findRejectedWrites({ requests }: Checkpoint): Sign[] {
  const writes = requests.filter(({ verb }) => writeVerbs.includes(verb));
  const lastWrites = new Map(writes.map((record) => [describeRequest(record), record]));
  return [...lastWrites]
    .filter(([, record]) => isRejected(record) && record.code !== 409 && record.code !== 404)
    .map(([request, { message = '' }]) => ({
      reason: `the API server rejects the request "${request}"`,
      evidence: `${request} is rejected: ${message}`,
    }));
}

/** The words of Go, Node.js, Python and Java for a connection that could not be opened. */
const connectionFailure =
  /dial (?:tcp|udp)|E(?:NETUNREACH|HOSTUNREACH|CONNREFUSED|NOTFOUND|AI_AGAIN)|network is unreachable|connection refused|no route to host|cannot connect to host|ConnectException|UnknownHostException/i;

function findUnreachablePods({ log, snapshot }: Checkpoint): Sign[] {
  const services = snapshot.histories
    .filter(({ group, kind }) => group === '' && kind === 'Service')
    .map(({ latest: { metadata } }) => `${metadata.name ?? ''}.${metadata.namespace ?? ''}`);
  // `assigned` maps each value that the cluster has chosen to a mask for its type.
  const isAssignedIp = (host: string): boolean => snapshot.assigned.get(host) === masks.address;
  // A host is an IP address, or a name such as `db.default.svc` or `db.default`.
  const isInCluster = (host: string): boolean =>
    isAssignedIp(host) ||
    /\.(?:svc|pod)\b/.test(host) ||
    services.some((name) => host.endsWith(name));
  const wordsOf = (text: string): string[] => text.match(/[\w.-]+/g) ?? [];
  const line = log.findLast(
    (text) => connectionFailure.test(text) && wordsOf(text).some(isInCluster),
  );
  if (line === undefined) return [];
  const reason = 'the controller cannot connect to its Pods';
  // The cause is at the end of a chain of wrapped errors.
  const cause = line.slice(line.search(connectionFailure)).replace(/["}\s]+$/, '');
  return [{ reason, evidence: `${reason}, in which no container runs (${cause})` }];
}

const minRepeatedErrors = 3;

function findRepeatedError({ log }: Checkpoint): Sign[] {
  // Conflicts are part of normal work, and a controller retries them.
  const errors = log.filter(
    (line) => isErrorLine(line) && !/has been modified|already exists/.test(line),
  );
  const counts = new Map<string, number>();
  for (const shape of errors.map(shapeOfLine)) counts.set(shape, (counts.get(shape) ?? 0) + 1);
  const line = errors.findLast((it) => (counts.get(shapeOfLine(it)) ?? 0) >= minRepeatedErrors);
  if (line === undefined) return [];
  const reason = connectionFailure.test(line)
    ? 'the controller cannot connect to a server that it needs'
    : 'the controller keeps logging the same error';
  return [{ reason, evidence: `it keeps logging ${condenseLine(line)}` }];
}

const failingConditions = new Set([
  ...['Ready', 'Available', 'Reconciled', 'ReconcileSuccess', 'Synced'].map((it) => `${it}=False`),
  ...['Degraded', 'Failed', 'Error', 'Stalled'].map((it) => `${it}=True`),
]);

function findFailingConditions({ snapshot }: Checkpoint, baseline: Baseline): Sign[] {
  const live = snapshot.histories.filter(
    ({ exists, isTouched, latest }) => exists && isTouched && !latest.metadata.deletionTimestamp,
  );
  return live.flatMap((history) =>
    getObjects(history.latest, 'status', 'conditions').flatMap((condition) => {
      const state = `${getString(condition, 'type')}=${getString(condition, 'status')}`;
      if (!failingConditions.has(state)) return [];
      const conditionReason = getString(condition, 'reason');
      const suffix = conditionReason === '' ? '' : ` (${conditionReason})`;
      const text = `${baseline.keyOf(history, snapshot)} has ${state}${suffix}`;
      return [{ reason: text, evidence: text }];
    }),
  );
}
