// The PodSecurity plugin. Rejects Pods that violate the enforce level of their namespace, and
// applies the warn and audit levels to Pods and to workload resources.
import { child, sameMeaning, valueAt } from '../../../kinds/validation/field-accessors.js';
import { forbidden } from '../../../apimachinery/api-error.js';
import { invalidObject } from '../../../apimachinery/validation/field-error.js';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.js';
import { nowOrInLaterTurns } from '../../../../runtime/scheduler/yield.js';
import { shownName, type AdmissionPlugin, type AdmissionRequest } from '../../chain.js';
import type { Lookup, LookupIn } from '../../listers.js';
import { askedBy, isStricter, labelErrors, standardsOf, type Standards } from './labels.js';
import { detailsOf, standardText, violations, type Standard } from './levels.js';
import type { Violation } from './pod-view.js';
import { noSettings, type Settings } from './settings.js';

const namespaces = { group: '', version: 'v1', plural: 'namespaces' };
const pods = { group: '', version: 'v1', plural: 'pods' };

/** The usual path of the Pod template in a workload resource. */
const template = ['spec', 'template'];
const templates: Readonly<Record<string, readonly string[]>> = {
  podtemplates: ['template'],
  replicationcontrollers: template,
  'deployments.apps': template,
  'replicasets.apps': template,
  'statefulsets.apps': template,
  'daemonsets.apps': template,
  'jobs.batch': template,
  'cronjobs.batch': ['spec', 'jobTemplate', 'spec', 'template'],
};

export function podSecurity(
  look: Lookup,
  lookIn: LookupIn,
  settings: Settings = noSettings,
): AdmissionPlugin {
  return {
    name: 'PodSecurity',
    validate: async (request) => {
      const { resource, subresource, namespace, object, operation } = request;
      if (object === undefined || operation === 'CONNECT') return;
      const name = resource.group === '' ? resource.plural : `${resource.plural}.${resource.group}`;
      if (name === 'namespaces' && subresource === undefined) {
        await judgeLabels(request, object, { lookIn, settings });
        return;
      }
      const isPod = name === 'pods';
      const path = isPod ? [] : templates[name];
      if (namespace === undefined || path === undefined) return;
      if (subresource !== undefined && !(isPod && subresource === 'ephemeralcontainers')) return;
      const judged = valueAt(object, path);
      if (!isJsonObject(judged)) return;
      const exemption = settings.exemptionOf(request, judged);
      if (exemption !== undefined) {
        request.annotate?.('pod-security.kubernetes.io/exempt', exemption);
        return;
      }
      const labels = (await look(namespaces, namespace))?.labels ?? {};
      const standards = standardsOf(labels, settings.defaults);
      // Only Pods skip unchanged updates. Reapplying a workload warns about the current policy.
      if (isPod && !isChanged(judged, request.oldObject)) return;
      // Audit first, so that rejected Pods are recorded too.
      await note(request, judged, standards.audit);
      if (isPod) await demand(request, judged, standards.enforce);
      await warn(request, judged, standards.warn);
    },
  };
}

/**
 * Updates to other mutable fields (scheduling gates, placement, deadline) cannot make a Pod less
 * secure.
 */
const judgedFields = ['containers', 'initContainers', 'ephemeralContainers'];

function isChanged(pod: JsonObject, old: KubeObject | undefined): boolean {
  if (old === undefined) return true;
  const [now, before] = [child(pod, 'spec'), child(old, 'spec')];
  return judgedFields.some((field) => !sameMeaning(now?.[field], before?.[field]));
}

async function demand(
  request: AdmissionRequest,
  pod: JsonObject,
  standard: Standard,
): Promise<void> {
  const found = await nowOrInLaterTurns(violations(pod, standard));
  request.annotate?.('pod-security.kubernetes.io/enforce-policy', standardText(standard));
  if (found.length === 0) return;
  const why = `violates PodSecurity ${JSON.stringify(standardText(standard))}: ${detailsOf(found)}`;
  throw forbidden(request.resource, shownName(request), why);
}

async function note(request: AdmissionRequest, pod: JsonObject, standard: Standard): Promise<void> {
  if (request.annotate === undefined) return;
  const found = await nowOrInLaterTurns(violations(pod, standard));
  if (found.length > 0)
    request.annotate(
      'pod-security.kubernetes.io/audit-violations',
      `would violate PodSecurity ${JSON.stringify(standardText(standard))}: ${detailsOf(found)}`,
    );
}

async function warn(request: AdmissionRequest, pod: JsonObject, standard: Standard): Promise<void> {
  const found = await nowOrInLaterTurns(violations(pod, standard));
  if (found.length > 0)
    request.warn(
      `would violate PodSecurity ${JSON.stringify(standardText(standard))}: ${detailsOf(found)}`,
    );
}

/**
 * Rejects invalid Pod Security labels. When the enforce level is tightened, warns about the
 * existing Pods that violate it.
 */
async function judgeLabels(
  request: AdmissionRequest,
  namespace: KubeObject,
  { lookIn, settings }: { readonly lookIn: LookupIn; readonly settings: Settings },
): Promise<void> {
  const { labels = {}, name = '' } = namespace.metadata;
  const before = request.oldObject?.metadata.labels ?? {};
  const errors = labelErrors(labels);
  if (errors.length > 0 && !sameMeaning(labels, before))
    throw invalidObject({ group: '', kind: 'Namespace' }, name, errors);
  if (settings.isExempt(name)) {
    const asked = request.oldObject && sameMeaning(labels, before) ? '' : askedBy(labels);
    if (asked !== '')
      request.warn(
        `namespace ${JSON.stringify(name)} is exempt from Pod Security, and the policy (${asked}) will be ignored`,
      );
    return;
  }
  const [{ enforce }, old] = [labels, before].map((each) =>
    standardsOf(each, settings.defaults),
  ) as [Standards, Standards]; // Safe because two label sets are mapped.
  if (request.oldObject === undefined || !isNarrower(enforce, old.enforce)) return;
  const names = new Map<string, string[]>();
  for await (const pod of lookIn(pods, name)) {
    const found = await nowOrInLaterTurns(violations(pod, enforce));
    const titles = found.map(({ title }: Violation) => title);
    if (titles.length === 0) continue;
    const text = titles.join(', ');
    names.set(text, [...(names.get(text) ?? []), pod.metadata.name ?? '']);
  }
  if (names.size === 0) return;
  const standard = JSON.stringify(standardText(enforce));
  request.warn(
    `existing pods in namespace ${JSON.stringify(name)} violate the new PodSecurity enforce level ${standard}`,
  );
  const lines = [...names].map(([text, [first = '', ...others]]) => {
    const more = others.length === 1 ? ' (and 1 other pod)' : ` (and ${others.length} other pods)`;
    return `${first}${others.length === 0 ? '' : more}: ${text}`;
  });
  for (const line of lines.sort()) request.warn(line);
}

const isNarrower = (now: Standard, before: Standard): boolean =>
  isStricter(now, before) ||
  (now.level !== 'privileged' && now.level === before.level && now.version !== before.version);
