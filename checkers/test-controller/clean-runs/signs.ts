// Looks for signs that the controller is stuck at the end of a step without a fault. Each sign
// quotes the cluster's or the controller's own evidence, and says what to try.
import { getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.js';
import type { Pod } from '../../../apiserver/kinds/objects.js';
import { whyNotReady } from '../../../cluster/test-controls/diagnosis.js';
import { isRejected, writeVerbs } from '../../../cluster/test-controls/match.js';
import { groupBy } from '../../append.js';
import { isKind } from '../../recorder.js';
import type { Checkpoint } from '../compare/checkpoint.js';
import { masks } from '../model/masks.js';
import { formatKey, type ObjectKey } from '../model/object-key.js';
import type { Scenario, Step } from '../model/scenario.js';
import type { ObjectHistory, Snapshot } from '../model/snapshot.js';
import { condenseLine, describeRequest, isErrorLine, shapeOfLine } from '../run/evidence.js';
import { isOptionalRequest } from '../run/permissions.js';

export interface Sign {
  /**
   * - `blocked`: the controller lacks something, so it does not reach the rest of its code.
   * - `pending-pod`: a Pod cannot start, for a known reason.
   * - `symptom`: something is wrong, but the sign does not say why.
   */
  readonly type: 'blocked' | 'pending-pod' | 'symptom';
  /** The cause in plain words, for the line with the verdict. */
  readonly reason: string;
  /** The observation, such as a line of the log. */
  readonly evidence: string;
  /** The flag or the edit to try, as a sentence. */
  readonly advice: string;
}

/** The end of one step of a run without a fault. */
export interface StepEnd extends Pick<Checkpoint, 'snapshot' | 'requests' | 'log' | 'programs'> {
  readonly step: Step;
  readonly scenario: Pick<Scenario, 'steps' | 'optionalPermissions'>;
  /** Whether the step has wait conditions, and they hold. */
  readonly hasMetWait: boolean;
  /** The log up to the last wait that the run has met. Its errors did not stop the controller. */
  readonly harmlessLog: readonly string[];
}

/** The signs that name a cause come before those that may only be its effect. */
export const findSigns = (end: StepEnd): Sign[] => [
  ...findUnansweredCommands(end),
  ...findRejectedWrites(end),
  // A scenario may wait for exactly such a result, as when it tests the handling of a bad spec.
  ...(end.hasMetWait ? [] : [...findDeniedReads(end), ...findMissingObjects(end)]),
  ...(end.hasMetWait ? [] : findPendingPods(end)),
  ...(end.hasMetWait ? [] : findCrashedPrograms(end)),
  ...findUnreachablePods(end),
  ...findRepeatedError(end),
  ...findFailingConditions(end),
];

/** A simulated Pod answers 400 to each command for which the scenario has no rule. */
function findUnansweredCommands({ requests }: StepEnd): Sign[] {
  const last = requests.findLast(({ subresource }) => subresource === 'exec');
  if (last?.code !== 400) return [];
  const command = last.command?.join(' ') ?? '';
  return [
    {
      type: 'blocked',
      reason: 'the controller runs a command in a Pod, and no --exec rule answers it',
      evidence: `no --exec rule answers the command "${command}" in Pod ${last.name}`,
      advice: "Answer it with a rule such as --exec '{stdout: ok}'.",
    },
  ];
}

const grantAdvice = "Add the permission to the controller's role.";

/** A 404 or a 409 is part of normal work, and so is a rejection that a later request makes up for. */
function findRejectedWrites({ requests }: StepEnd): Sign[] {
  const writes = requests.filter(({ verb }) => writeVerbs.includes(verb));
  const lastWrites = new Map(writes.map((record) => [describeRequest(record), record]));
  return [...lastWrites]
    .filter(([, record]) => isRejected(record) && record.code !== 409 && record.code !== 404)
    .map(([request, { message = '', deniedPermission }]) => ({
      type: 'blocked',
      reason: `the API server rejects the request "${request}"`,
      evidence: `${request} is rejected: ${message}`,
      advice:
        deniedPermission === undefined
          ? 'Correct the sample or the manifest that leads to this request.'
          : grantAdvice,
    }));
}

/** Returns the last of each read that was sent more than once, and always ended with the code. */
function findRepeatedReads({ requests }: StepEnd, code: number): StepEnd['requests'] {
  const reads = requests.filter(({ verb }) => !writeVerbs.includes(verb));
  return [...groupBy(reads, describeRequest).values()]
    .filter((same) => same.length > 1 && same.every((record) => record.code === code))
    .flatMap((same) => same.slice(-1));
}

const findDeniedReads = (end: StepEnd): Sign[] =>
  findRepeatedReads(end, 403)
    .filter((record) => !isOptionalRequest(record, end.scenario.optionalPermissions))
    .map((record) => ({
      type: 'blocked',
      reason: `RBAC denies the request "${describeRequest(record)}"`,
      evidence: `${describeRequest(record)} keeps getting 403: ${record.message ?? ''}`,
      advice: grantAdvice,
    }));

/** Matches `Secret "db" not found` and `secrets "db" not found`, also inside a JSON string. */
const notFoundPattern = /([\w.]+) \\*"([\w.-]+)\\*" not found/;

/**
 * Many controllers keep looking for an optional object. So a 404 counts only if a manifest of the
 * scenario refers to the name, or if the controller complains about it. A controller that reads
 * from its cache sends no request, and its complaint is then the only evidence.
 */
function findMissingObjects(end: StepEnd): Sign[] {
  const hasNeverExisted = (kind: string, name: string): boolean =>
    !end.snapshot.histories.some(
      (it) => it.latest.metadata.name === name && isNameOfKind(kind, it.kind),
    );
  const complaints = [
    ...findRepeatedErrorLines(end),
    ...listFailingConditions(end.snapshot).map(({ message }) => message),
  ];
  const references = listReferenceTexts(end);
  const isNeeded = (name: string): boolean =>
    references.some((text) => text.includes(`:"${name}"`)) ||
    complaints.some((text) => wordsOf(text).includes(name));
  const signOf = (object: string, evidence: string): Sign => ({
    type: 'blocked',
    reason: `the controller needs ${object}, which does not exist`,
    evidence,
    advice: `Add a manifest of ${object} with -f.`,
  });
  const fromRequests = findRepeatedReads(end, 404)
    .filter(({ kind, name }) => kind !== '' && hasNeverExisted(kind, name) && isNeeded(name))
    .map(({ kind, namespace, name }) => formatKey(kind, namespace, name))
    .map((key) => signOf(key, `it keeps asking for ${key}, and gets 404`));
  const fromComplaints = complaints.flatMap((text) => {
    const [complaint, kind = '', name = ''] = notFoundPattern.exec(text) ?? [];
    if (complaint === undefined || !hasNeverExisted(kind, name)) return [];
    return [signOf(`${kind} ${name}`, `it reports ${complaint.replaceAll('\\', '')}`)];
  });
  return [...fromRequests, ...fromComplaints];
}

/** Whether a text such as `Secret`, `secrets` or `networkpolicies.networking.k8s.io` names the kind. */
const isNameOfKind = (text: string, kind: string): boolean =>
  text.toLowerCase().startsWith(kind.toLowerCase().replace(/y$/, ''));

/** Returns the JSON of the manifests so far, without the metadata, which names the object itself. */
const listReferenceTexts = ({ scenario, step }: StepEnd): string[] =>
  scenario.steps
    .filter(({ number }) => number <= step.number)
    .flatMap(({ action }) => ('manifests' in action ? action.manifests : []))
    .map(({ object }) => stringifyJson({ ...object, metadata: {} }));

const isLive = ({ exists, latest }: ObjectHistory): boolean =>
  exists && latest.metadata.deletionTimestamp === undefined;

const listLive = ({ histories }: Snapshot, kind: string, group = ''): ObjectHistory[] =>
  histories.filter((it) => isLive(it) && isKind(it, { group, kind }));

const keyOf = ({ kindName, latest: { metadata } }: ObjectHistory): ObjectKey => {
  const { namespace, name = '' } = metadata;
  return formatKey(kindName, namespace, name);
};

/** Only the step's own Pods count, because those of the set-up manifests need not run. */
const listNewPods = (snapshot: Snapshot, phase: string): ObjectHistory[] =>
  listLive(snapshot, 'Pod').filter(
    ({ isNew, latest }) => isNew && getString(latest, 'status', 'phase') === phase,
  );

export const hasNewRunningPods = (snapshot: Snapshot): boolean =>
  listNewPods(snapshot, 'Running').length > 0;

function findPendingPods({ snapshot, step }: StepEnd): Sign[] {
  if (step.action.type === 'start') return [];
  return listNewPods(snapshot, 'Pending').map((history) => {
    const isSimulated = true;
    // Safe because the API server has validated the object as a Pod.
    const podReason = whyNotReady(history.latest as Pod, isSimulated) ?? '';
    const { cause, advice } = explainUnboundClaim(history, snapshot) ?? {
      cause: podReason,
      advice:
        'Add what it needs with -f, or change the sample. If it only starts slowly, add a wait step.',
    };
    const evidence = `${keyOf(history)} is Pending: ${cause}`;
    return { type: 'pending-pod', reason: 'a Pod stays Pending', evidence, advice };
  });
}

/** The scheduler says only that a claim is unbound, and not why. */
function explainUnboundClaim(
  { latest: pod }: ObjectHistory,
  snapshot: Snapshot,
): { cause: string; advice: string } | undefined {
  const claimNames = getObjects(pod, 'spec', 'volumes').map((volume) =>
    getString(volume, 'persistentVolumeClaim', 'claimName'),
  );
  const classes = listLive(snapshot, 'StorageClass', 'storage.k8s.io');
  for (const { latest: claim } of listLive(snapshot, 'PersistentVolumeClaim')) {
    const { namespace, name = '' } = claim.metadata;
    const isOfPod = namespace === pod.metadata.namespace && claimNames.includes(name);
    if (!isOfPod || getString(claim, 'status', 'phase') !== 'Pending') continue;
    const className = getString(claim, 'spec', 'storageClassName');
    if (className === '')
      return {
        cause: `its claim ${name} names no StorageClass, and no PersistentVolume matches it`,
        advice: 'Remove storageClassName from the sample, or add a PersistentVolume with -f.',
      };
    // The snapshot lacks the default class, but a claim of that class does not stay Pending.
    if (!classes.some(({ latest }) => latest.metadata.name === className))
      return {
        cause: `its claim ${name} names the StorageClass ${className}, which does not exist`,
        advice: `Add a StorageClass ${className} with -f, with any provisioner, or remove storageClassName from the sample.`,
      };
  }
  return undefined;
}

/** The words of Go, gRPC, Node.js, Python and Java for a connection that could not be opened. */
const connectionFailure =
  /dial (?:tcp|udp)|code = (?:DeadlineExceeded|Unavailable)|E(?:NETUNREACH|HOSTUNREACH|CONNREFUSED|NOTFOUND|AI_AGAIN)|network is unreachable|connection refused|no route to host|cannot connect to host|ConnectException|UnknownHostException/i;

const wordsOf = (text: string): string[] => text.match(/[\w.-]+/g) ?? [];

const findCrashedPrograms = ({ programs }: StepEnd): Sign[] =>
  (programs?.crashes ?? []).map((evidence) => ({
    type: 'blocked',
    reason: "a Pod's program has crashed",
    evidence,
    advice:
      'Check that the program of --pod-program accepts the arguments of the container, or give the rule a command.',
  }));

/**
 * A real program refuses connections while it starts. So with --pod-program, a failed connection
 * counts only if the controller has changed no object after it, and the step deletes nothing.
 */
function withoutPassedFailures({ log, programs, step }: StepEnd): readonly string[] {
  if (programs === undefined) return log;
  const lasting = step.action.type === 'delete' ? [] : programs.quietLog;
  return log.filter((line) => !connectionFailure.test(line) || lasting.includes(line));
}

function adviseOnUnreachablePods({ programs }: StepEnd): string {
  if (programs === undefined)
    return "Run the application, or a stand-in, in the Pods with --pod-program '{match: {image: IMAGE}, program: PROGRAM}'. Otherwise only the work before the connection is tested, which --accept clean-runs-stuck acknowledges.";
  const [unusedRule] = programs.unusedRules;
  if (unusedRule !== undefined) return `Correct --pod-program: ${unusedRule}.`;
  return "Check that a rule of --pod-program matches the Pod, and that its program listens on that port of the Pod's address. If it only needs more time, add a wait step.";
}

function findUnreachablePods(end: StepEnd): Sign[] {
  const { snapshot, programs } = end;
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
  const line = withoutPassedFailures(end).findLast(
    (text) => connectionFailure.test(text) && wordsOf(text).some(isInCluster),
  );
  if (line === undefined) return [];
  const reason = 'the controller cannot connect to its Pods';
  // The cause is at the end of a chain of wrapped errors.
  const cause = line.slice(line.search(connectionFailure)).replace(/["}\s]+$/, '');
  const host = wordsOf(line).find(isInCluster) ?? '';
  const detail = cause.includes(host) ? cause : `${host}: ${cause}`;
  return [
    {
      type: 'blocked',
      reason,
      evidence: `${reason}${programs ? '' : ', in which no container runs'} (${detail})`,
      advice: adviseOnUnreachablePods(end),
    },
  ];
}

const minRepeatedErrors = 3;

/** Returns the last line of each error that keeps recurring. */
function findRepeatedErrorLines(end: StepEnd): string[] {
  const harmlessShapes = new Set(end.harmlessLog.map(shapeOfLine));
  // Conflicts are part of normal work, and a controller retries them.
  const errors = withoutPassedFailures(end).filter(
    (line) => isErrorLine(line) && !/has been modified|already exists/.test(line),
  );
  return [...groupBy(errors, shapeOfLine)]
    .filter(([shape, lines]) => lines.length >= minRepeatedErrors && !harmlessShapes.has(shape))
    .flatMap(([, lines]) => lines.slice(-1));
}

const symptomAdvice =
  'Give the controller what it lacks. If it only needs more time, add a wait step. If this is the intended result, pass --accept clean-runs-stuck.';

function findRepeatedError(end: StepEnd): Sign[] {
  const line = findRepeatedErrorLines(end).at(-1);
  if (line === undefined) return [];
  const reason = connectionFailure.test(line)
    ? 'the controller cannot connect to a server that it needs'
    : 'the controller keeps logging the same error';
  const evidence = `it keeps logging ${condenseLine(line)}`;
  return [{ type: 'symptom', reason, evidence, advice: symptomAdvice }];
}

const failingConditions = new Set([
  ...['Ready', 'Available', 'Reconciled', 'ReconcileSuccess', 'Synced'].map((it) => `${it}=False`),
  ...['Degraded', 'Failed', 'Error', 'Stalled'].map((it) => `${it}=True`),
]);

/** Each `text` is like `Database default/shop has Ready=False (NoLeader)`. */
function listFailingConditions({ histories }: Snapshot): { text: string; message: string }[] {
  return histories
    .filter((history) => isLive(history) && history.isTouched)
    .flatMap((history) =>
      getObjects(history.latest, 'status', 'conditions').flatMap((condition) => {
        const state = `${getString(condition, 'type')}=${getString(condition, 'status')}`;
        if (!failingConditions.has(state)) return [];
        const reason = getString(condition, 'reason');
        const text = `${keyOf(history)} has ${state}${reason && ` (${reason})`}`;
        return [{ text, message: getString(condition, 'message') }];
      }),
    );
}

const findFailingConditions = ({ snapshot }: StepEnd): Sign[] =>
  listFailingConditions(snapshot).map(({ text, message }) => ({
    type: 'symptom',
    reason: text,
    evidence: message === '' ? text : `${text}: ${message}`,
    advice: symptomAdvice,
  }));
