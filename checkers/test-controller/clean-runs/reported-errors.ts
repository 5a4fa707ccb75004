// Finds the errors that a controller reports: in its log, in a status, or in an Event.
import { getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { ObjectHistory, Snapshot } from '../model/snapshot.ts';
import { isErrorLine, shapeOfLine } from '../run/evidence.ts';
import { isLive, literalKeyOf, type StepEnd } from './sign.ts';

/** The messages of Go, gRPC, Node.js, Python and Java for a connection that could not be opened. */
export const connectionFailure =
  /dial (?:tcp|udp)|code = (?:DeadlineExceeded|Unavailable)|E(?:NETUNREACH|HOSTUNREACH|CONNREFUSED|NOTFOUND|AI_AGAIN)|connect ETIMEDOUT|connect(?:ion)? timed out|ConnectTimeout(?:Error|Exception)|network is unreachable|connection refused|no route to host|cannot connect to host|ConnectException|UnknownHostException/i;

/** Matches clients' errors for a connection that the server accepts, and closes without an answer. */
export const droppedConnection =
  /connection (?:reset|closed|aborted)|closed (?:the )?connection|broken pipe|socket hang up|ECONNRESET|\bEPIPE\b|\bEOF(?:Exception)?\b/i;

/**
 * A real program refuses connections while it starts. So with --pod-program, a failed connection
 * counts only if it is in `quietLog`, the step deletes nothing, and no wait shows the step's success.
 */
export function withoutPassedFailures(end: StepEnd): readonly string[] {
  const { stepLog, programs, step, hasMetWait } = end;
  if (programs === undefined) return stepLog;
  const lasting = step.action.type === 'delete' || hasMetWait ? [] : programs.quietLog;
  return stepLog.filter((line) => !connectionFailure.test(line) || lasting.includes(line));
}

const minRepeatedErrors = 3;

/** Returns the last line of each error that keeps recurring in the step. */
export function listRepeatedErrors(end: StepEnd): string[] {
  const harmlessShapes = new Set(end.harmlessLog.map(shapeOfLine));
  // Conflicts are part of normal work, and a controller retries them.
  const errors = withoutPassedFailures(end).filter(
    (line) => isErrorLine(line) && !/has been modified|already exists/.test(line),
  );
  return [...Map.groupBy(errors, shapeOfLine)]
    .filter(([shape, lines]) => lines.length >= minRepeatedErrors && !harmlessShapes.has(shape))
    .filter(([shape]) => !hasErrorPassed(shape, end))
    .flatMap(([, lines]) => lines.slice(-1));
}

/**
 * A real program rejects requests for a while, as during an election, so an error counts only if it
 * recurs after the last progress. If a status reports success, it must keep recurring, because a
 * controller may log a harmless error in each reconciliation.
 */
function hasErrorPassed(shape: string, { programs, snapshot }: StepEnd): boolean {
  if (programs === undefined) return false;
  const { length } = programs.quietLog.filter((line) => shapeOfLine(line) === shape);
  return length < (reportsSuccess(snapshot) ? minRepeatedErrors : 1);
}

const successConditions = ['Ready', 'Available', 'Reconciled', 'ReconcileSuccess', 'Synced'];
const failingConditions = new Set([
  ...successConditions.flatMap((type) => [`${type}=False`, `${type}=Unknown`]),
  ...['Degraded', 'Failed', 'Error', 'Stalled'].map((type) => `${type}=True`),
]);
const unfinishedPhase =
  /^(?:pending|creating|initializing|provisioning|starting|waiting|reconciling|not ?ready|failed|error)$/i;

export interface FailingStatus {
  /** For example `Database default/shop has Ready=False (NoLeader)`. */
  readonly text: string;
  readonly message: string;
}

const listTouched = ({ histories }: Snapshot): ObjectHistory[] =>
  histories.filter((history) => isLive(history) && history.isTouched);

const stateOf = (condition: JsonObject): string =>
  `${getString(condition, 'type')}=${getString(condition, 'status')}`;

export const listFailingStatuses = (snapshot: Snapshot): FailingStatus[] =>
  listTouched(snapshot).flatMap((history) => [
    ...listFailingConditions(history),
    ...listUnfinishedPhases(history),
  ]);

const listFailingConditions = (history: ObjectHistory): FailingStatus[] =>
  getObjects(history.latest, 'status', 'conditions')
    .filter((condition) => failingConditions.has(stateOf(condition)))
    .map((condition) => {
      const reason = getString(condition, 'reason');
      const text = `${literalKeyOf(history)} has ${stateOf(condition)}${reason && ` (${reason})`}`;
      return { text, message: getString(condition, 'message') };
    });

/** Many operators have `status.phase` or `status.state` in place of conditions. */
function listUnfinishedPhases(history: ObjectHistory): FailingStatus[] {
  // A built-in object may be Pending by design, as a claim is until a Pod uses it.
  if (!history.hasOwnStatus) return [];
  const read = (field: string): string => getString(history.latest, 'status', field);
  return ['phase', 'state']
    .filter((field) => unfinishedPhase.test(read(field)))
    .map((field) => ({
      text: `${literalKeyOf(history)} has the ${field} ${read(field)}`,
      message: read('message') || read('reason'),
    }));
}

/** Whether the controller has given an object a condition such as `Ready=True`. */
export const reportsSuccess = (snapshot: Snapshot): boolean =>
  listTouched(snapshot)
    .filter(({ hasOwnStatus }) => hasOwnStatus)
    .flatMap(({ latest }) => getObjects(latest, 'status', 'conditions'))
    .some((condition) => successConditions.some((type) => stateOf(condition) === `${type}=True`));

/** Whether a repeated error or a status shows that the reconciler does not succeed. */
export const keepsFailing = (end: StepEnd): boolean =>
  listRepeatedErrors(end).length > 0 || listFailingStatuses(end.snapshot).length > 0;

/** Whether an object is reported as ready, and nothing contradicts that. */
export const hasSucceeded = (end: StepEnd): boolean =>
  reportsSuccess(end.snapshot) && !keepsFailing(end);

/** Returns the Warning Events whose object still exists, each with that object. */
export const listWarnings = ({
  warningEvents,
  snapshot,
}: StepEnd): { event: KubeObject; history: ObjectHistory }[] =>
  warningEvents.flatMap((event) => {
    const uid = getString(event, 'involvedObject', 'uid');
    const history = snapshot.histories.find(({ latest }) => latest.metadata.uid === uid);
    return history && isLive(history) ? [{ event, history }] : [];
  });
