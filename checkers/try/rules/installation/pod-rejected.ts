// Admission would reject the Pods of a CronJob, as Pod Security or a quota may. `try` does not wait
// for the schedule, but creates the Pod in a dry run.
import { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { RunContext } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';
import { resolveReferences } from '../shared/references.ts';

interface Facts {
  /** Whether the cause is a server error or an exceeded quota. */
  readonly isTemporary: boolean;
}

export const podRejectedRule: Rule<Facts> = {
  name: 'pod-rejected',
  severity: 'warning',
  summary: 'Admission rejects the Pods of a CronJob.',
  example: "A CronJob's Pod is privileged, and its namespace enforces `baseline`.",
  fix: 'Change the Pod or the namespace.',
  checks: { object: checkDryRun },
  assumptions: [
    {
      name: 'rejection-is-temporary',
      summary: 'The quota has room, or the webhook is up, when the CronJob runs.',
      explain: ({ isTemporary }) => isTemporary && 'this has passed at the scheduled time',
    },
  ],
};

/** Admission rejects a Pod that names a missing object of these kinds. Other rules report that. */
const admissionKinds = ['ServiceAccount', 'PriorityClass', 'RuntimeClass'];

const lacksAdmissionObject = (subject: Subject): boolean =>
  resolveReferences(subject).some(
    ({ kind, found }) => found === undefined && admissionKinds.includes(kind),
  );

function* checkDryRun(subject: Subject, { cronJobPods }: RunContext): Iterable<Problem<Facts>> {
  const result = cronJobPods?.get(subject.object.metadata.uid);
  if (!(result instanceof ApiError) || lacksAdmissionObject(subject)) return;
  const { code, message, details } = result;
  // Pod Security and a quota both reject with 403, so only the server's text tells them apart.
  const isOverQuota = message.includes('exceeded quota');
  // The Pod's generated name would differ in every run.
  const reason = message.replace(`pods "${details?.name ?? ''}" is forbidden: `, '');
  yield {
    message: `its Jobs could not create Pods: ${reason}`,
    evidence: reason,
    isTemporary: code >= 500 || isOverQuota,
  };
}
