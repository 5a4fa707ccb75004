// Compares the CRDs in a chart's `crds/` with those in the cluster.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { getObject, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { equalJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { UnappliedCrd } from '../rules/moments.ts';
import type { Trial } from '../trial/trial.ts';

export async function findUnappliedCrds(
  { client }: Trial,
  crds: readonly KubeObject[],
): Promise<UnappliedCrd[]> {
  const unapplied: UnappliedCrd[] = [];
  for (const crd of crds) {
    const stored = await client.get(crd).catch(ignoreApiError);
    const isInstalled = stored !== undefined && stored.metadata.deletionTimestamp === undefined;
    if (isInstalled) {
      // The dry run fills in the server's defaults, so that only real changes count. If the server
      // rejects it, the chart has changed an immutable field, or dropped a stored version.
      const wanted = await client
        .update({ ...crd, metadata: stored.metadata }, { dryRun: true })
        .catch(ignoreApiError);
      if (equalJson(getObject(wanted, 'spec'), getObject(stored, 'spec'))) continue;
    }
    const { apiVersion, kind, metadata } = crd;
    unapplied.push({
      object: { apiVersion, kind, namespace: undefined, name: metadata.name ?? '' },
      group: getString(crd, 'spec', 'group'),
      kind: getString(crd, 'spec', 'names', 'kind'),
      isOutdated: isInstalled,
    });
  }
  return unapplied;
}

function ignoreApiError(error: unknown): undefined {
  if (!(error instanceof ApiError)) throw error;
  return undefined;
}
