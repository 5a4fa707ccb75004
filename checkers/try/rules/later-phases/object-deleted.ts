// An upgrade deletes an object although the templates and values are the same. For example, Helm
// deletes a Secret that the chart renders only `if .Release.IsInstall`.
import { listDeleted } from '../../snapshot/changes.ts';
import { hasSucceeded } from '../../snapshot/readiness.ts';
import { isReleaseRecord, nameOf } from '../../snapshot/snapshot.ts';
import type { Upgrade } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';

export const objectDeletedRule: Rule = {
  name: 'object-deleted',
  severity: 'warning',
  summary: 'An upgrade that changes only versions deletes an object.',
  example: 'A budget is inside `if .Release.IsInstall`, so the first upgrade deletes it.',
  fix: 'Remove the condition.',
  checks: { upgrade: checkDeletedObjects },
};

/** The rule `data-lost` reports the deletion of these types. */
const typesWithData = ['PersistentVolumeClaim', 'CustomResourceDefinition'];

function* checkDeletedObjects({ before, after, changesOnlyVersions }: Upgrade): Iterable<Problem> {
  if (!changesOnlyVersions) return;
  // Each upgrade creates a release record, which is Helm's own Secret and replaces no object.
  const possibleSuccessors = after.installed.filter(
    ({ object, isHook }) =>
      !isHook && !isReleaseRecord(object) && before.get(object.metadata.uid) === undefined,
  );
  for (const entry of listDeleted(before, after)) {
    // A Job that has done its work is not needed any more.
    if (typesWithData.includes(entry.type) || hasSucceeded(entry)) continue;
    // A new object of the same type may be this one under a new name, as `config-v2` is for
    // `config-v1`. Each new object accounts for only one deletion.
    const successorIndex = possibleSuccessors.findIndex(({ type }) => type === entry.type);
    if (successorIndex >= 0) {
      possibleSuccessors.splice(successorIndex, 1);
      continue;
    }
    yield {
      object: nameOf(entry),
      message: 'an upgrade that changes only versions deletes it',
      advice: '; render it in upgrades too, or annotate it with helm.sh/resource-policy: keep',
    };
  }
}
