// Reads how Argo CD synchronizes the objects of an Application: in which order and mode, and which
// of them it deletes.
// https://argo-cd.readthedocs.io/en/stable/user-guide/sync-options/
// https://argo-cd.readthedocs.io/en/stable/user-guide/sync-waves/
import {
  getBool,
  getObject,
  getOptionalBool,
  getString,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { ApplyOptions, SyncPolicy } from '../model/delivery.ts';

const annotationOf = ({ metadata }: KubeObject, key: string): string =>
  getString(metadata, 'annotations', key);

const hookAnnotationOf = (object: KubeObject): string =>
  annotationOf(object, 'argocd.argoproj.io/hook') || annotationOf(object, 'helm.sh/hook');

/** The phases of a sync in their order, with their hooks: https://argo-cd.readthedocs.io/en/stable/user-guide/helm/ */
const phases = [
  { name: 'PreSync', hooks: /\b(PreSync|pre-install|pre-upgrade)\b/ },
  { name: 'Sync', hooks: /\b(Sync|crd-install)\b|^$/ },
  { name: 'PostSync', hooks: /\b(PostSync|post-install|post-upgrade)\b/ },
];

const phaseIndexOf = (object: KubeObject): number =>
  phases.findIndex(({ hooks }) => hooks.test(hookAnnotationOf(object)));

/** It is false for a hook such as `pre-delete` or `Skip`. */
export const isPartOfSync = (object: KubeObject): boolean => phaseIndexOf(object) >= 0;

/** Returns the options of the Application, and those of one of its objects before them. */
export function syncOptionsOf(application: KubeObject, object?: KubeObject): string[] {
  const own = object === undefined ? '' : annotationOf(object, 'argocd.argoproj.io/sync-options');
  return [
    ...(own.match(/[^\s,]+/g) ?? []),
    ...getStrings(application, 'spec', 'syncPolicy', 'syncOptions'),
  ];
}

const findOption = (name: string, application: KubeObject, object: KubeObject) =>
  syncOptionsOf(application, object)
    .find((it) => it.startsWith(`${name}=`))
    ?.slice(name.length + 1);

/** Each wave is a 32-bit integer, so the stages of two phases cannot overlap. */
const stagesPerPhase = 2 ** 32;

function applyOptionsOf(object: KubeObject, application: KubeObject): ApplyOptions {
  const isOn = (name: string): boolean => findOption(name, application, object) === 'true';
  const waveText =
    annotationOf(object, 'argocd.argoproj.io/sync-wave') ||
    annotationOf(object, 'helm.sh/hook-weight');
  const phaseIndex = phaseIndexOf(object);
  const stage = phaseIndex * stagesPerPhase + (Number.parseInt(waveText, 10) || 0);
  const applyMode = isOn('ServerSideApply') ? 'server-side' : 'client-side';
  const mode = isOn('Replace') ? 'replace' : applyMode;
  const hook = hookAnnotationOf(object);
  // A hook is replaced in each sync. Argo CD treats `crd-install` as an ordinary object.
  if (hook !== '' && hook !== 'crd-install')
    return { mode, recreates: 'always', stage, hook: phases[phaseIndex]?.name ?? hook };
  if (!isOn('Force')) return { mode, recreates: 'never', stage };
  return { mode, recreates: mode === 'replace' ? 'always' : 'if-immutable', stage };
}

export function syncPolicyOf(application: KubeObject): SyncPolicy {
  const automated = getObject(application, 'spec', 'syncPolicy', 'automated');
  const prunes = getBool(automated, 'prune') && getOptionalBool(automated, 'enabled') !== false;
  const cascades = getStrings(application, 'metadata', 'finalizers').some((it) =>
    it.startsWith('resources-finalizer.argocd.argoproj.io'),
  );
  // With `confirm`, Argo CD waits for the user.
  const isAllowed = (name: string, live: KubeObject): boolean =>
    !['false', 'confirm'].includes(findOption(name, application, live) ?? '');
  return {
    tool: 'Argo CD',
    dependencies: [],
    awaited: [],
    applyOptionsOf: (object) => applyOptionsOf(object, application),
    prunes: (live, remainingCount) =>
      prunes &&
      (remainingCount > 0 || getBool(automated, 'allowEmpty')) &&
      isAllowed('Prune', live),
    deletes: (live) =>
      cascades &&
      isAllowed('Delete', live) &&
      live.kind !== 'CustomResourceDefinition' &&
      annotationOf(live, 'helm.sh/resource-policy') !== 'keep',
  };
}
