// Looks for signs that the controller is stuck at the end of a step without a fault. Each sign
// quotes the cluster's or the controller's own evidence, and says what to try.
import { posix } from 'node:path';
import {
  getObjects,
  getString,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import type { Pod } from '../../../apiserver/kinds/objects.ts';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import { whyNotReady } from '../../../cluster/test-controls/diagnosis.ts';
import { isRejected, writeVerbs } from '../../../cluster/test-controls/match.ts';
import { masks } from '../model/masks.ts';
import type { ObjectHistory, Snapshot } from '../model/snapshot.ts';
import { describeRequest, findLastError, isErrorLine, quoteLine } from '../run/evidence.ts';
import { isOptionalRequest } from '../run/permissions.ts';
import {
  connectionFailure,
  droppedConnection,
  hasSucceeded,
  keepsFailing,
  listFailingStatuses,
  listRepeatedErrors,
  listWarnings,
  reportsSuccess,
  withoutPassedFailures,
} from './reported-errors.ts';
import { adviseOnDenial } from './denied-requests.ts';
import { adviseOnNotFound, findMissingObjects, namesDeletedSample } from './missing-objects.ts';
import {
  findRepeatedReads,
  isCause,
  listLive,
  literalKeyOf,
  wordsOf,
  type Sign,
  type StepEnd,
} from './sign.ts';

/** The signs that name a cause come before those that may only be its effect. */
export function findSigns(end: StepEnd): Sign[] {
  // A controller that reports success is not blocked, even if one of its requests fails.
  const isSuccess = hasSucceeded(end);
  return collectSigns(end)
    .map((sign): Sign =>
      isSuccess && sign.type === 'blocked'
        ? { ...sign, type: 'possible-cause', endsSweep: false }
        : sign,
    )
    .sort((a, b) => Number(isCause(b)) - Number(isCause(a)));
}

const collectSigns = (end: StepEnd): Sign[] => [
  ...findUnansweredCommands(end),
  ...findUnservedStreams(end),
  ...findRejectedWrites(end),
  // A scenario may wait for exactly such a result, as when it tests the handling of a bad spec.
  ...(end.hasMetWait
    ? []
    : [
        findFailingPrograms,
        findDeniedReads,
        findRejectedPods,
        findMissingObjects,
        findPendingPods,
      ].flatMap((find) => find(end))),
  ...findUnreachablePods(end),
  ...findDroppedConnections(end),
  ...findUnusedRules(end),
  ...findFailedConnections(end),
  ...findRepeatedError(end),
  ...findFailingStatuses(end),
];

/** A simulated Pod answers 400 to each command for which the scenario has no rule. */
function findUnansweredCommands({ requests, programs }: StepEnd): Sign[] {
  const commands = requests.filter(({ subresource }) => subresource === 'exec');
  const lastOfEachPod = new Map(commands.map((it) => [`${it.namespace}/${it.name}`, it]));
  const last = [...lastOfEachPod.values()].findLast(isUnserved);
  if (last === undefined) return [];
  const command = last.command?.join(' ') ?? '';
  return [
    {
      type: 'blocked',
      reason: 'the controller runs a command in a Pod, and no --exec rule answers it',
      evidence: `no --exec rule answers the command "${command}" in Pod ${last.name}`,
      advice: `Answer it with a rule such as --exec '{stdout: ok}'. That only scripts the result: the command does not run${programs ? ', so the program of --pod-program must work without it' : ''}.`,
    },
  ];
}

/** A simulated Pod answers 400 to these requests, with or without a program. */
const unservedStreams = ['attach', 'portforward'];

function findUnservedStreams({ requests }: StepEnd): Sign[] {
  const last = requests.findLast(({ subresource }) => unservedStreams.includes(subresource));
  if (last === undefined || !isUnserved(last)) return [];
  return [
    {
      type: 'blocked',
      reason: `the API server rejects the request "${describeRequest(last)}"`,
      evidence: `${describeRequest(last)} is rejected: ${last.message ?? ''}`,
      advice:
        "If the controller can connect to the Pod's address instead, as it may with --as-pod, serve that with --pod-program. Otherwise pass --accept clean-runs-stuck.",
    },
  ];
}

/** kube-apiserver rejects these requests too, so the simulation is not their cause. */
const wrongContainer = /is not valid for pod|a container name must be specified/;

export const isUnserved = ({ subresource, code, message = '' }: RequestRecord): boolean =>
  code === 400 &&
  !wrongContainer.test(message) &&
  (subresource === 'exec' || unservedStreams.includes(subresource));

const adviseOnRejection = (message: string): string =>
  adviseOnNotFound(message) ?? 'Correct the sample or the manifest that leads to this request.';

/**
 * Whether the controller cannot get past an invalid object, which no cluster would accept either. An
 * invalid update does not count, because a controller may then delete the object and create it again.
 */
const failsToCreate = ({ verb, code, resource }: RequestRecord, end: StepEnd): boolean =>
  verb === 'create' &&
  code === 422 &&
  !end.hasMetWait &&
  keepsFailing(end) &&
  !end.requests.some((it) => it.verb === verb && it.resource === resource && it.changed === true);

/** A 404 or a 409 is part of normal work, and so is a rejection that a later request makes up for. */
function findRejectedWrites(end: StepEnd): Sign[] {
  const { requests, snapshot } = end;
  const writes = requests.filter(({ verb }) => writeVerbs.includes(verb));
  const lastWrites = new Map(writes.map((record) => [describeRequest(record), record]));
  return [...lastWrites]
    .filter(([, record]) => isRejected(record) && record.code !== 409 && record.code !== 404)
    .filter(([, record]) => !isUnserved(record))
    .map(([request, record]) => ({
      type: 'blocked',
      endsSweep: failsToCreate(record, end),
      reason: `the API server rejects the request "${request}"`,
      evidence: `${request} is rejected: ${record.message ?? ''}`,
      advice:
        record.deniedPermission === undefined
          ? adviseOnRejection(record.message ?? '')
          : adviseOnDenial(record, snapshot),
    }));
}

const findDeniedReads = (end: StepEnd): Sign[] =>
  findRepeatedReads(end, 403)
    .filter((record) => !isOptionalRequest(record, end.scenario.optionalPermissions))
    .map((record) => ({
      type: 'blocked',
      reason: `RBAC denies the request "${describeRequest(record)}"`,
      evidence: `${describeRequest(record)} keeps getting 403: ${record.message ?? ''}`,
      advice: adviseOnDenial(record, end.snapshot),
    }));

/** If the Pods of a workload such as a StatefulSet are rejected, only an Event says so. */
function findRejectedPods(end: StepEnd): Sign[] {
  if (end.step.action.type === 'start') return [];
  const ownerUids = end.snapshot.histories
    .filter(({ kind }) => kind === 'Pod')
    .flatMap(({ latest }) => latest.metadata.ownerReferences ?? [])
    .map(({ uid }) => uid);
  return listWarnings(end)
    .filter(({ event }) => getString(event, 'reason') === 'FailedCreate')
    .filter(({ history }) => history.isNew && !history.hasOwnStatus)
    .filter(({ history }) => !ownerUids.includes(history.latest.metadata.uid ?? ''))
    .map(({ event, history }) => ({
      type: 'pending-pod',
      reason: `the Pods of a ${history.kind} cannot be created`,
      evidence: `${literalKeyOf(history)} has no Pods: ${getString(event, 'message')}`,
      advice: adviseOnRejection(getString(event, 'message')),
    }));
}

/** Only the step's own Pods count, because those of the set-up manifests need not run. */
const listNewPods = (snapshot: Snapshot, phase: string): ObjectHistory[] =>
  listLive(snapshot, 'Pod').filter(
    ({ isNew, latest }) => isNew && getString(latest, 'status', 'phase') === phase,
  );

export const hasNewRunningPods = (snapshot: Snapshot): boolean =>
  listNewPods(snapshot, 'Running').length > 0;

const adviseOnMoreTime = ({ step }: StepEnd): string =>
  `If it only needs more time, ${step.conditions.length > 0 ? 'raise --timeout' : 'add a wait step'}.`;

const missingObjectAdvice = 'Add what it needs with -f, or change the sample.';

function findPendingPods(end: StepEnd): Sign[] {
  const { snapshot, step, programs } = end;
  if (step.action.type === 'start') return [];
  const hasFailingProgram = ({ latest: { metadata } }: ObjectHistory): boolean =>
    programs?.failures.some(
      ({ pod }) => pod === `${metadata.namespace ?? ''}/${metadata.name ?? ''}`,
    ) === true;
  return listNewPods(snapshot, 'Pending')
    .filter((it) => !hasFailingProgram(it))
    .map((history) => {
      const isSimulated = true;
      // Safe because the API server has validated the object as a Pod.
      const podReason = whyNotReady(history.latest as Pod, isSimulated) ?? '';
      // The status of such a Pod says only ContainerCreating.
      const mountFailure = listWarnings(end).findLast(
        (it) => it.history === history && getString(it.event, 'reason') === 'FailedMount',
      );
      const { cause, advice } = explainUnboundClaim(history, snapshot) ?? {
        cause: mountFailure ? getString(mountFailure.event, 'message') : podReason,
        advice: `${missingObjectAdvice} ${adviseOnMoreTime(end)}`,
      };
      const evidence = `${literalKeyOf(history)} is Pending: ${cause}`;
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

function findFailingPrograms(end: StepEnd): Sign[] {
  // A standby may be unready by design, and step 0 does not wait for the Pods of the set-up manifests.
  const mayBeUnready = end.step.action.type === 'start' || hasSucceeded(end);
  return (end.programs?.failures ?? []).flatMap(({ description, state, log }): Sign[] => {
    const line = findLastError(log)?.trim();
    const evidence = line === undefined ? description : `${description}: ${line}`;
    if (state === 'exited') {
      const reason = "a Pod's program has exited";
      const advice =
        'Correct the rule of --pod-program, so that its program accepts its arguments and stays in the foreground.';
      return [{ type: 'blocked', endsSweep: true, reason, evidence, advice }];
    }
    if (mayBeUnready) return [];
    const advice =
      state === 'waiting'
        ? missingObjectAdvice
        : `Check that the program answers the container's probes at the Pod's address, and not only at localhost. ${adviseOnMoreTime(end)}`;
    return [{ type: 'pending-pod', reason: "a Pod's program is not ready", evidence, advice }];
  });
}

/** A later step may still create the rule's Pods, so only the end of the run makes this an error. */
function findUnusedRules(end: StepEnd): Sign[] {
  if (end.hasMetWait || !hasNewRunningPods(end.snapshot) || !keepsFailing(end)) return [];
  return (end.programs?.unusedRules ?? []).map((evidence) => ({
    type: 'possible-cause',
    reason: 'a rule of --pod-program matches no container',
    evidence,
    advice: 'Correct the match of --pod-program.',
  }));
}

/** Fills in a rule from the Pod with that address or name, or else from the step's first Pod. */
function suggestRule(snapshot: Snapshot, host: string): string {
  const isDialed = ({ latest }: ObjectHistory): boolean =>
    getString(latest, 'status', 'podIP') === host ||
    host.startsWith(`${latest.metadata.name ?? ''}.`);
  const pod = listLive(snapshot, 'Pod').find(isDialed) ?? listNewPods(snapshot, 'Running')[0];
  const [container] = getObjects(pod?.latest, 'spec', 'containers');
  const image = getString(container, 'image');
  const name = posix.basename(getStrings(container, 'command')[0] ?? '');
  // A shell or an entrypoint script needs the other files of the image.
  const program = name === '' || /^(?:ba|a|da)?sh$|\.sh$/.test(name) ? 'PROGRAM' : name;
  const match = `{image: ${image === '' ? 'IMAGE' : JSON.stringify(image)}}`;
  return quoteArgument(`{match: ${match}, program: ${program}}`);
}

function adviseOnUnreachablePods(end: StepEnd, host = ''): string {
  const { programs, snapshot } = end;
  if (programs === undefined)
    return `Run the application, or a stand-in, in the Pods with --pod-program ${suggestRule(snapshot, host)}. Otherwise only the work before the connection is tested, which --accept clean-runs-stuck acknowledges.`;
  const [unusedRule] = programs.unusedRules;
  if (unusedRule !== undefined) return `Correct --pod-program: ${unusedRule}.`;
  return `Check that a rule of --pod-program matches the Pod, and that its program listens on that port of the Pod's address.${quotePrograms(end)} ${adviseOnMoreTime(end)}`;
}

const hasRunningPrograms = ({ programs }: StepEnd): boolean => (programs?.outputs ?? []).length > 0;

/** Returns a sentence to append, with a program's error or else its last line. */
function quotePrograms({ programs }: StepEnd): string {
  const quotes = (programs?.outputs ?? []).flatMap(({ label, log }) => {
    const line = findLastError(log)?.trim();
    return line ? [{ label, line }] : [];
  });
  const quote = quotes.find(({ line }) => isErrorLine(line)) ?? quotes[0];
  return quote ? ` Pod ${quote.label} logs "${quote.line}".` : '';
}

const adviseOnProgram = (end: StepEnd): string =>
  `Check that the rule of --pod-program gives the program the settings that its image would, such as those for remote clients, TLS and passwords.${quotePrograms(end)}`;

/** Such an error often names no host, so it counts only while a program runs. */
function findDroppedConnections(end: StepEnd): Sign[] {
  const { programs, step, hasMetWait } = end;
  if (!hasRunningPrograms(end) || hasMetWait || hasSucceeded(end)) return [];
  // A program also closes its connections when it exits, or when its Pod is deleted.
  if (programs?.failures.length !== 0 || step.action.type === 'delete') return [];
  const isDrop = (line: string): boolean => isErrorLine(line) && droppedConnection.test(line);
  const repeated = listRepeatedErrors(end).findLast(isDrop);
  const line = repeated ?? programs.quietLog.findLast(isDrop);
  if (line === undefined) return [];
  const reason = "a Pod's program closes the controller's connections";
  const sign = { reason, evidence: `${reason} (${quoteLine(line)})`, advice: adviseOnProgram(end) };
  if (repeated !== undefined)
    return [{ ...sign, type: 'blocked', evidenceInNote: `it keeps logging ${quoteLine(line)}` }];
  // The sign of a failing status or of another error has the same advice.
  return keepsFailing(end) ? [] : [{ ...sign, type: 'possible-cause' }];
}

const maxQuotedErrorLength = 200;

/** Quotes the error, as --accept patterns expect, unless it is long or does not name the host. */
function describeFailedConnection(line: string, host: string): string {
  // The cause is at the end of a chain of wrapped errors.
  const cause = line.slice(line.search(connectionFailure)).replace(/["}\s]+$/, '');
  if (cause.includes(host) && cause.length <= maxQuotedErrorLength) return cause;
  const [port = ''] =
    /^:\d+/.exec(line.split(host).find((text) => text.startsWith(':')) ?? '') ?? [];
  return `it logs a failed connection to ${host}${port}`;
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
  const host = wordsOf(line).find(isInCluster) ?? '';
  const evidence = `${reason}${programs ? '' : ', in which no container runs'} (${describeFailedConnection(line, host)})`;
  return [{ type: 'blocked', reason, evidence, advice: adviseOnUnreachablePods(end, host) }];
}

/** The kernel does not record the destination, which could also be a server for telemetry. */
function findFailedConnections(end: StepEnd): Sign[] {
  const { hasFailedConnections, snapshot, step, hasMetWait, programs } = end;
  // With --pod-program, a connection may fail merely because the program is still starting.
  if (programs !== undefined) return [];
  if (!hasFailedConnections || hasMetWait || step.action.type === 'start') return [];
  if (!hasNewRunningPods(snapshot) || reportsSuccess(snapshot)) return [];
  const reason = 'the controller cannot open a connection, probably to its Pods';
  const evidence = `${reason}, in which no container runs`;
  return [{ type: 'symptom', reason, evidence, advice: adviseOnUnreachablePods(end) }];
}

const adviseOnSymptom = (end: StepEnd): string =>
  `${hasRunningPrograms(end) ? `${adviseOnProgram(end)} ` : ''}If the controller lacks an object, add it with -f or correct the sample. ${adviseOnMoreTime(end)} If this is the intended result, pass --accept clean-runs-stuck.`;

const maxQuotedErrors = 3;

function findRepeatedError(end: StepEnd): Sign[] {
  const errors = listRepeatedErrors(end);
  const line = errors.at(-1);
  if (line === undefined) return [];
  const reason = connectionFailure.test(line)
    ? 'the controller cannot connect to a server that it needs'
    : 'the controller keeps logging the same error';
  // The last error often comes from the framework, and an earlier one has the details.
  const quotes = errors.slice(-maxQuotedErrors).map((it) => quoteLine(it));
  const evidence = `the controller keeps logging ${quotes.join('; ')}`;
  const evidenceInNote = `it keeps logging ${quoteLine(line)}`;
  const advice = namesDeletedSample(line, end)
    ? 'This step has deleted that object. Make the controller stop retrying it, as with client.IgnoreNotFound.'
    : adviseOnSymptom(end);
  return [{ type: 'symptom', reason, evidence, evidenceInNote, advice }];
}

const findFailingStatuses = (end: StepEnd): Sign[] =>
  listFailingStatuses(end.snapshot).map(({ text, message }) => ({
    type: 'symptom',
    reason: text,
    evidence: message === '' ? text : `${text}: ${message}`,
    advice: adviseOnSymptom(end),
  }));
