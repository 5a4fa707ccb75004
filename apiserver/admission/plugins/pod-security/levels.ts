// Evaluates a Pod against a level of the Pod Security Standards, as defined in a given Kubernetes
// version.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import type { Steps } from '../../../apimachinery/incremental.js';
import { baseline } from './baseline.js';
import { viewOf, type Control, type Violation } from './pod-view.js';
import { restricted } from './restricted.js';

export const levels = ['privileged', 'baseline', 'restricted'] as const;
export type Level = (typeof levels)[number];

export interface Standard {
  readonly level: Level;
  /** The Kubernetes minor version, or undefined for `latest`. */
  readonly version: number | undefined;
}

/** Formats a standard as `restricted:latest` or `baseline:v1.20`. */
export const standardText = ({ level, version }: Standard): string =>
  `${level}:${version === undefined ? 'latest' : `v1.${version}`}`;

/** For Pods with more containers than this, evaluation yields before each check. */
const fewContainers = 500;

/** Returns the violations of a Pod or Pod template. */
export function* violations(
  pod: JsonObject | undefined,
  { level, version = Infinity }: Standard,
): Steps<readonly Violation[]> {
  if (level === 'privileged') return [];
  const isThere = ({ since = 0 }: Control): boolean => since <= version;
  const own = level === 'restricted' ? restricted.filter(isThere) : [];
  const others = baseline.filter(
    (control) => isThere(control) && own.every(({ name }) => name !== control.name),
  );
  const view = viewOf(pod);
  const isSpared = ({ sparesOwnUsersAt }: Control): boolean =>
    view.hasOwnUsers && version >= 35 && sparesOwnUsersAt === level;
  const found: Violation[] = [];
  for (const control of [...others, ...own]) {
    if (view.containers.length > fewContainers) yield;
    const violation = isSpared(control) ? undefined : control.find(view, version);
    if (violation !== undefined) found.push(violation);
  }
  return found;
}

export const detailsOf = (found: readonly Violation[]): string =>
  found.map(({ title, detail }) => `${title} (${detail})`).join(', ');
