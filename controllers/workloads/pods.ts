// Pod helpers for the workload controllers: templates, availability, creation and deletion.
import { createHash } from 'node:crypto';
import type { CoreV1 } from '../../schemas/built-in-types.js';
import { safeAlphabet } from '../../apiserver/apimachinery/generate-name.ts';
import { stringifyJson } from '../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import {
  controllerReference,
  findCondition,
  isPodFinished,
  isTerminating,
  type Observed,
  type Pod,
} from '../../apiserver/kinds/objects.ts';
import { normalEvent, warningEvent } from '../framework/reconcile/reconciler.ts';
import { create, remove, type Write } from '../framework/reconcile/writes.ts';

export type PodTemplate = CoreV1.PodTemplateSpec;

/** Bounds the time between two status updates. The Pods' changes trigger the next pass. */
export const maxPodWritesPerPass = 500;

/**
 * If what a workload creates never matches it, as when its selector names a template hash, every
 * name collides. From this count on, a collision is an error, which is retried with backoff.
 */
export const maxCollisions = 10;

export const isPodActive = (pod: Pod): boolean => !isPodFinished(pod) && !isTerminating(pod);

export function sortKeys(value: Json): Json {
  if (Array.isArray(value)) return value.map(sortKeys);
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(
    entries.map(([key, field]) => [key, field === undefined ? field : sortKeys(field)]),
  );
}

/** Returns a name suffix for a template. A new `collisionCount` gives a different one. */
export function hashTemplate(template: PodTemplate, collisionCount = 0): string {
  const digest = createHash('sha256')
    .update(stringifyJson([sortKeys(template), collisionCount]))
    .digest();
  const characters = Array.from(digest.subarray(0, 10), (byte) =>
    safeAlphabet.charAt(byte % safeAlphabet.length),
  );
  return characters.join('');
}

export const withLabels = (template: PodTemplate, labels: Record<string, string>): PodTemplate => ({
  ...template,
  metadata: { ...template.metadata, labels: { ...template.metadata?.labels, ...labels } },
});

export function buildPod(
  owner: Observed,
  { metadata = {}, spec }: PodTemplate,
  generateName = `${owner.metadata.name}-`,
): KubeObject {
  const { labels, annotations, finalizers } = metadata;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      generateName,
      namespace: owner.metadata.namespace ?? '',
      ...(labels && { labels }),
      ...(annotations && { annotations }),
      ...(finalizers && { finalizers }),
      ownerReferences: [controllerReference(owner)],
    },
    spec,
  };
}

export const createPod = (owner: Observed, template: PodTemplate, generateName?: string): Write =>
  create(buildPod(owner, template, generateName), {
    onSuccess: (pod) => normalEvent(owner, 'SuccessfulCreate', `Created pod: ${pod.metadata.name}`),
    onFailure: (error) => warningEvent(owner, 'FailedCreate', `Error creating: ${error.message}`),
  });

export const deletePod = (owner: Observed, pod: Pod): Write =>
  remove(pod, {
    onSuccess: () => normalEvent(owner, 'SuccessfulDelete', `Deleted pod: ${pod.metadata.name}`),
    onFailure: (error) => warningEvent(owner, 'FailedDelete', `Error deleting: ${error.message}`),
  });

export interface Availability {
  readonly isAvailable: (pod: Pod) => boolean;
  /** When the next ready Pod becomes available, or Infinity if none is waiting. */
  readonly nextChangeMs: number;
}

/** A Pod is available once it has been ready for `minReadySeconds`. */
export function availabilityOf(
  pods: readonly Pod[],
  { minReadySeconds = 0 }: { readonly minReadySeconds?: number | undefined },
  nowMs: number,
): Availability {
  const availableAtMs = ({ status }: Pod): number => {
    const ready = findCondition(status.conditions, 'Ready');
    if (ready?.status !== 'True') return Infinity;
    if (minReadySeconds === 0) return -Infinity;
    if (ready.lastTransitionTime === undefined) return Infinity;
    return Date.parse(ready.lastTransitionTime) + minReadySeconds * 1000;
  };
  let nextChangeMs = Infinity;
  for (const atMs of minReadySeconds === 0 ? [] : pods.map(availableAtMs))
    if (atMs > nowMs) nextChangeMs = Math.min(nextChangeMs, atMs);
  return { isAvailable: (pod) => availableAtMs(pod) <= nowMs, nextChangeMs };
}

/** Resolves a count or a percentage of `total`, such as `maxSurge`. */
export const resolveCount = (
  value: number | string | undefined,
  total: number,
  round: (fraction: number) => number,
): number =>
  typeof value === 'string' ? round((Number.parseInt(value, 10) * total) / 100) : (value ?? 0);
