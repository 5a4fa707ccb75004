// The PodSecurity plugin. Rejects Pods that violate the enforce level of their namespace, and
// applies the warn and audit levels to Pods and to workload resources.
import { qualifiedName } from '../../../apimachinery/api-error.ts';
import { getObject, semanticDeepEqual, valueAt } from '../../../apimachinery/field-accessors.ts';
import { invalidObject } from '../../../apimachinery/validation/field-error.ts';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.ts';
import { runNowOrIncrementally } from '../../../../runtime/scheduler/yield.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../../chain.ts';
import {
  memoizeByEntry,
  type EntryGetter,
  type NamespaceIterator,
  namespaces,
} from '../../listers.ts';
import { admissionForbidden } from '../../plugin-helpers.ts';
import {
  formatPolicyLabels,
  isStricter,
  labelErrors,
  resolveStandards,
  type Standards,
} from './labels.ts';
import { defaultRelease } from '../../../releases/release.ts';
import { formatViolations, formatStandard, findViolations, type Standard } from './levels.ts';
import type { Violation } from './pod-view.ts';
import { defaultPodSecuritySettings, type PodSecuritySettings } from './settings.ts';
import { andThen, type MaybePromise } from '../../../../runtime/concurrency/maybe-promise.ts';

const pods = { group: '', version: 'v1', plural: 'pods' };

/** The usual path of the Pod template in a workload resource. */
const templatePath = ['spec', 'template'];
const templatePaths: Readonly<Record<string, readonly string[]>> = {
  podtemplates: ['template'],
  replicationcontrollers: templatePath,
  'deployments.apps': templatePath,
  'replicasets.apps': templatePath,
  'statefulsets.apps': templatePath,
  'daemonsets.apps': templatePath,
  'jobs.batch': templatePath,
  'cronjobs.batch': ['spec', 'jobTemplate', 'spec', 'template'],
};

/** Returns the standards of a namespace with these labels. */
type StandardsResolver = (labels: Readonly<Record<string, string>>) => Standards;

export function podSecurity(
  getEntry: EntryGetter,
  iterateNamespace: NamespaceIterator,
  settings: PodSecuritySettings = defaultPodSecuritySettings,
  release = defaultRelease,
): AdmissionPlugin {
  const newest = release.minor;
  const resolve: StandardsResolver = (labels) => {
    const { enforce, audit, warn } = resolveStandards(labels, settings.defaults);
    return {
      enforce: { ...enforce, newest },
      audit: { ...audit, newest },
      warn: { ...warn, newest },
    };
  };
  const standardsOf = memoizeByEntry(({ metadata }) => resolve(metadata.labels ?? {}));
  return {
    name: 'PodSecurity',
    resources: ['namespaces', 'pods', 'pods/ephemeralcontainers', ...Object.keys(templatePaths)],
    validate: (request) => {
      const { resource, namespace, object } = request;
      if (object === undefined) return undefined;
      if (resource.plural === 'namespaces')
        return validateNamespace(request, object, iterateNamespace, { ...settings, resolve });
      const podOrTemplate = valueAt(object, templatePaths[qualifiedName(resource)] ?? []);
      if (namespace === undefined || !isJsonObject(podOrTemplate)) return undefined;
      const exemption = settings.findExemption(request, podOrTemplate);
      if (exemption !== undefined) {
        request.annotate?.('pod-security.kubernetes.io/exempt', exemption);
        return undefined;
      }
      return andThen(getEntry(namespaces, namespace), (entry) => {
        const standards = entry === undefined ? resolve({}) : standardsOf(entry);
        return checkStandards(request, podOrTemplate, standards);
      });
    },
  };
}

function checkStandards(
  request: AdmissionRequest,
  pod: JsonObject,
  standards: Standards,
): MaybePromise<void> {
  const { enforce, audit, warn: warnStandard } = standards;
  const isPrivileged =
    enforce.level === 'privileged' &&
    audit.level === 'privileged' &&
    warnStandard.level === 'privileged';
  if (isPrivileged && request.annotate === undefined) return undefined;
  const isPod = request.resource.plural === 'pods';
  // Only Pods skip unchanged updates. Reapplying a workload warns about the current policy.
  // As in kube-apiserver, a privileged namespace's policy is audited even then.
  if (isPod && !isPrivileged && !isChanged(pod, request.oldObject)) return undefined;
  // Audit first, so that rejected Pods are recorded too.
  return auditStandard(request, pod, audit)
    .then(() => (isPod ? enforceStandard(request, pod, enforce) : undefined))
    .then(() => warn(request, pod, warnStandard));
}

/**
 * Updates to other mutable fields (scheduling gates, placement, deadline) cannot make a Pod less
 * secure.
 */
const significantFields = ['containers', 'initContainers', 'ephemeralContainers'];

function isChanged(pod: JsonObject, old: KubeObject | undefined): boolean {
  if (old === undefined) return true;
  const [current, before] = [getObject(pod, 'spec'), getObject(old, 'spec')];
  return significantFields.some((field) => !semanticDeepEqual(current?.[field], before?.[field]));
}

async function enforceStandard(
  request: AdmissionRequest,
  pod: JsonObject,
  standard: Standard,
): Promise<void> {
  const violations = await runNowOrIncrementally(findViolations(pod, standard));
  request.annotate?.('pod-security.kubernetes.io/enforce-policy', formatStandard(standard));
  if (violations.length > 0)
    throw admissionForbidden(request, `violates ${describe(standard, violations)}`);
}

const describe = (standard: Standard, violations: readonly Violation[]): string =>
  `PodSecurity ${JSON.stringify(formatStandard(standard))}: ${formatViolations(violations)}`;

async function auditStandard(
  request: AdmissionRequest,
  pod: JsonObject,
  standard: Standard,
): Promise<void> {
  if (request.annotate === undefined) return;
  const violations = await runNowOrIncrementally(findViolations(pod, standard));
  if (violations.length > 0)
    request.annotate(
      'pod-security.kubernetes.io/audit-violations',
      `would violate ${describe(standard, violations)}`,
    );
}

async function warn(request: AdmissionRequest, pod: JsonObject, standard: Standard): Promise<void> {
  const violations = await runNowOrIncrementally(findViolations(pod, standard));
  if (violations.length > 0) request.warn(`would violate ${describe(standard, violations)}`);
}

/**
 * Rejects invalid Pod Security labels. When the enforce level is tightened, warns about the
 * existing Pods that violate it.
 */
async function validateNamespace(
  request: AdmissionRequest,
  namespace: KubeObject,
  iterateNamespace: NamespaceIterator,
  settings: PodSecuritySettings & { readonly resolve: StandardsResolver },
): Promise<void> {
  const { labels = {}, name = '' } = namespace.metadata;
  const before = request.oldObject?.metadata.labels ?? {};
  const errors = labelErrors(labels);
  // An update may keep the invalid labels that the Namespace already has.
  if (errors.length > 0 && JSON.stringify(errors) !== JSON.stringify(labelErrors(before)))
    throw invalidObject({ group: '', kind: 'Namespace' }, name, errors);
  if (settings.isExempt(name)) {
    const policy =
      request.oldObject && semanticDeepEqual(labels, before) ? '' : formatPolicyLabels(labels);
    if (policy !== '')
      request.warn(
        `namespace ${JSON.stringify(name)} is exempt from Pod Security, and the policy (${policy}) will be ignored`,
      );
    return;
  }
  const { enforce } = settings.resolve(labels);
  const old = settings.resolve(before);
  if (request.oldObject === undefined || !isTightened(enforce, old.enforce)) return;
  const podNamesBySummary = new Map<string, string[]>();
  for await (const pod of iterateNamespace(pods, name)) {
    if (settings.hasExemptRuntimeClass(pod)) continue;
    const violations = await runNowOrIncrementally(findViolations(pod, enforce));
    const titles = violations.map(({ title }: Violation) => title);
    if (titles.length === 0) continue;
    const summary = titles.join(', ');
    podNamesBySummary.set(summary, [
      ...(podNamesBySummary.get(summary) ?? []),
      pod.metadata.name ?? '',
    ]);
  }
  if (podNamesBySummary.size === 0) return;
  const standard = JSON.stringify(formatStandard(enforce));
  request.warn(
    `existing pods in namespace ${JSON.stringify(name)} violate the new PodSecurity enforce level ${standard}`,
  );
  const lines = [...podNamesBySummary].map(([summary, [first = '', ...others]]) => {
    const more = others.length === 1 ? ' (and 1 other pod)' : ` (and ${others.length} other pods)`;
    return `${first}${others.length === 0 ? '' : more}: ${summary}`;
  });
  for (const line of lines.sort()) request.warn(line);
}

/** Another version can have checks that a stricter level lacked in the earlier one. */
const isTightened = (current: Standard, before: Standard): boolean =>
  isStricter(current, before) ||
  (current.level !== 'privileged' && current.version !== before.version);
