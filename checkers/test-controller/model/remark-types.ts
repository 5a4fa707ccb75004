// The warnings and notes that do not come from an assumption about a difference. Each type is a
// public name, which --accept takes, and has the example that the reference shows for it.
import type { Note } from '../../report.ts';

export const warningTypes = {
  'controller-exit':
    'The operator exited by itself in both attempts at a run, and recovered after a restart.',
  'exit-not-repeated':
    'The operator exited in only one of two attempts, which often shows a race. `--accept controller-exit` covers this too.',
  'left-after-deletion': 'The Secret still exists after the Database was deleted.',
  'still-terminating':
    'The deleted Database still has a finalizer after the quiet period, but the operator is only slow, cannot reach a server, or does not own the finalizer.',
};

/** These notes say that the sweep tested less than the user may expect. */
export const limitNoteTypes = {
  'clean-runs-stuck':
    'Even without a fault, the operator [looks stuck](../guides/find-controller-bugs.md#check-the-first-run), for example because it cannot connect to its Pods.',
  'watched-never-written': 'The operator watches Jobs, but no run created one.',
  'similar-writes': 'Of 20 similar writes, only three got the faults. See `every-write`.',
  'unknown-kind': 'The manifests have a ServiceMonitor but not its CRD, so it was not validated.',
  'kustomization-not-rendered': 'A directory with a kustomization was read as plain files.',
  'sample-defined-twice': 'Two files of one `--sample` define the Database.',
  'sample-already-installed': '`-f` has already created the Database.',
  'webhook-not-called': 'The manifests have a webhook that does not reach the controller.',
  'not-as-in-pod': "With `--as-pod`, the Deployment's init container did not run.",
  'partly-simulated-pod':
    'With `--pod-program`, the `exec` probe of a matching container did not run.',
};

/** These notes name an event that is assumed to be harmless. */
export const harmlessNoteTypes = {
  'late-status':
    'Without a fault, `status.role` changes 15 seconds after the other writes. Both values pass.',
  'scheduled-work': 'A backup Job with the current time in its name was created in only some runs.',
  'object-stays-deleted': 'RBAC denied an apply that would have restored the deleted Database.',
};

export type WarningType = keyof typeof warningTypes;

export interface SweepNote extends Note {
  readonly assumption: keyof typeof limitNoteTypes | keyof typeof harmlessNoteTypes;
}
