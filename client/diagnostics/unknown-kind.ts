// Decides what an apiVersion and kind that the catalog does not have stand for.
import { apiVersionOf, parseApiVersion } from '../../apiserver/apimachinery/kube-object.ts';
import { compareVersions } from '../../apiserver/kinds/resource-registry.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import { findKindFeature } from '../../apiserver/releases/release.ts';
import { remedy } from '../../apiserver/rest/release-rules.ts';
import type { KindCatalog } from './kind-catalog.ts';
import { setTo, type Problem } from './problem.ts';
import { adviseOnRemovedKind } from './removed-kinds.ts';
import { abbreviate, findMisspelled, quote } from './wording.ts';

export type UnknownKind =
  /** `intended` is set if the rest of the object can be checked as that resource. */
  | {
      readonly type: 'mistake';
      readonly problem: Problem;
      /** Whether it resembles a kind that Kubernetes has or had. */
      readonly isNearMiss: boolean;
      readonly intended?: Resource | undefined;
    }
  /** Its group is not built in and has no dot, so no CRD can define it. */
  | { readonly type: 'invalid-group'; readonly problem: Problem }
  /** A CRD may define it. */
  | { readonly type: 'custom'; readonly similarKind: string | undefined }
  /** It configures a tool or a component, and is never sent to an API server. */
  | { readonly type: 'configuration' };

const configurationGroup =
  /(?:^|\.)config\.(?:k8s|kubernetes)\.io$|^(?:(?:kubeadm|audit|apiserver)\.k8s\.io|kind\.x-k8s\.io|k3d\.io|eksctl\.io|kpt\.dev|(?:scaffolder\.)?backstage\.io|skaffold|openslo|n9)$/;

const versionOf = ({ group, version }: Resource): string => apiVersionOf(group, version);

const describeUnserved = (apiVersion: string, kind: string, { release }: KindCatalog): string =>
  `Kubernetes ${release.name} does not serve ${abbreviate(kind)} in ${abbreviate(apiVersion)}`;

const mistake = (
  field: string,
  message: string,
  hint?: string,
  intended?: Resource,
  correction?: string,
): UnknownKind => ({
  type: 'mistake',
  isNearMiss: true,
  problem: {
    code: 'unknown-kind',
    path: [field],
    message,
    hint,
    changes: correction === undefined ? [] : [setTo(correction)],
  },
  intended,
});

/** Allows another case or order of the letters, or one letter more or less. TCPRoute is not TLSRoute. */
export function isTypoOf(kind: string, known: string): boolean {
  const lettersOf = (word: string): string[] => Array.from(word.toLowerCase()).sort();
  const [short = [], long = []] = [kind, known].map(lettersOf).sort((a, b) => a.length - b.length);
  if (long.length !== short.length + 1) return long.join() === short.join();
  return long.some((_, index) => long.toSpliced(index, 1).join() === short.join());
}

/** Takes `apps.k8s.io` for `apps` and `networking.io` for `networking.k8s.io`, but not `apps.kruise.io`. */
function resemblesGroup(group: string, builtIn: string): boolean {
  const stemOf = (name: string): string => name.replace(/(?:\.(?:k8s|kubernetes))?\.io$/, '');
  return (
    findMisspelled(group, [builtIn]) !== undefined ||
    builtIn.startsWith(group) ||
    stemOf(group) === (stemOf(builtIn) || 'core')
  );
}

/** Classifies a built-in kind that only some of the supported releases serve. */
function classifyRecentKind(
  apiVersion: string,
  kind: string,
  catalog: KindCatalog,
): UnknownKind | undefined {
  const { group, version } = parseApiVersion(apiVersion);
  const { release } = catalog;
  const unserved = describeUnserved(apiVersion, kind, catalog);
  const feature = findKindFeature(apiVersion, kind);
  if (feature !== undefined)
    return mistake('apiVersion', unserved, `it ${remedy(feature, release)}`);
  const stableVersion = apiVersionOf(group, 'v1');
  // A recent kind has alpha and beta versions that a cluster can enable, but that frontdesk lacks.
  if (
    group !== '' &&
    /^v1(?:alpha|beta)\d$/.test(version) &&
    findKindFeature(stableVersion, kind)
  ) {
    const skip = `--skip ${apiVersion}/${kind} if your cluster enables this version`;
    return release.serves(stableVersion, kind)
      ? mistake(
          'apiVersion',
          unserved,
          `use ${stableVersion}, or ${skip}`,
          undefined,
          stableVersion,
        )
      : mistake('apiVersion', unserved, `use ${skip}`);
  }
  return undefined;
}

export function classifyKind(apiVersion: string, kind: string, catalog: KindCatalog): UnknownKind {
  const { group, version } = parseApiVersion(apiVersion);
  if (
    configurationGroup.test(group) ||
    apiVersion === 'builtin' ||
    (apiVersion === 'v1' && kind === 'Config')
  )
    return { type: 'configuration' };
  const recent = classifyRecentKind(apiVersion, kind, catalog);
  if (recent !== undefined) return recent;

  const unserved = describeUnserved(apiVersion, kind, catalog);
  const advice = adviseOnRemovedKind(group, kind);
  if (advice !== undefined) return mistake('kind', unserved, advice);

  const resources = catalog.resources.sort((a, b) => compareVersions(a.version, b.version));
  const inGroup = resources.filter((resource) => resource.group === group);
  // The group of a CRD has a dot, and another group's kind of the same name is unrelated to it.
  const mayBeCustom = group.includes('.') && inGroup.every(({ isCustom }) => isCustom === true);
  const isMisspelledGroup = (resource: Resource): boolean =>
    resource.kind === kind && resource.isCustom !== true && resemblesGroup(group, resource.group);
  const candidates = [
    ...inGroup,
    ...(mayBeCustom ? resources.filter(isMisspelledGroup) : resources),
  ];
  const sameKind = candidates.find((it) => it.kind === kind && versionOf(it) !== apiVersion);
  // A schema, unlike a CRD, says nothing about the other versions of its kind.
  if (sameKind !== undefined && catalog.hasOnlySchema(sameKind))
    return { type: 'custom', similarKind: undefined };
  if (sameKind !== undefined) {
    const message =
      sameKind.isCustom === true
        ? `the CRD of ${kind} does not serve ${abbreviate(apiVersion)}`
        : unserved;
    // The fields of an alpha or beta version may have been different.
    const hasSameFields = !/alpha|beta/.test(version) && !inGroup.includes(sameKind);
    return mistake(
      'apiVersion',
      message,
      `use ${versionOf(sameKind)}`,
      hasSameFields ? sameKind : undefined,
      versionOf(sameKind),
    );
  }
  const similarKind = findMisspelled(
    kind,
    (mayBeCustom ? inGroup : candidates).map((it) => it.kind),
  );
  if (mayBeCustom && similarKind?.toLowerCase() !== kind.toLowerCase())
    return {
      type: 'custom',
      similarKind: isTypoOf(kind, similarKind ?? '') ? similarKind : undefined,
    };
  const similar = candidates.find(
    (it) => it.kind === similarKind || it.shortNames.includes(kind.toLowerCase()),
  );
  if (similar !== undefined) {
    const intended = catalog.find(apiVersion, similar.kind);
    const hint = `did you mean ${quote(similar.kind)}${intended === undefined ? ` in ${versionOf(similar)}` : ''}?`;
    return mistake('kind', `unknown kind ${quote(kind)}`, hint, intended, similar.kind);
  }
  return classifyUnmatched(apiVersion, kind, catalog);
}

/** Classifies a kind that resembles none of the catalog, and that no CRD can define. */
function classifyUnmatched(apiVersion: string, kind: string, catalog: KindCatalog): UnknownKind {
  const { group, version } = parseApiVersion(apiVersion);
  const unserved = describeUnserved(apiVersion, kind, catalog);
  if (group === '' && version.includes('.'))
    return mistake(
      'apiVersion',
      `apiVersion ${quote(apiVersion)} has no version`,
      'write GROUP/VERSION',
    );
  const isBuiltInGroup =
    group === ''
      ? version === 'v1'
      : catalog.resources.some((it) => it.group === group) || group === 'extensions';
  if (isBuiltInGroup)
    return {
      type: 'mistake',
      isNearMiss: false,
      problem: { code: 'unknown-kind', path: ['kind'], message: unserved },
    };
  const message = `${unserved}, and the group of a custom resource needs a dot`;
  const hint = 'write the whole group, or use --skip if this is not a Kubernetes object';
  return {
    type: 'invalid-group',
    problem: { code: 'unknown-kind', path: ['apiVersion'], message, hint },
  };
}
