// Evaluates a Pod against a level of the Pod Security Standards, as defined in a given Kubernetes
// version.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import type { Incremental } from '../../../apimachinery/incremental.ts';
import { defaultMinor } from '../../../releases/release.ts';
import { baseline } from './baseline.ts';
import { toPodView, type Control, type Violation } from './pod-view.ts';
import { restricted } from './restricted.ts';

export const levels = ['privileged', 'baseline', 'restricted'] as const;
export type Level = (typeof levels)[number];

export interface Standard {
  readonly level: Level;
  /** The Kubernetes minor version, or undefined for `latest`. */
  readonly version: number | undefined;
  /** The newest version that the server knows, which is its own release. */
  readonly newest?: number;
}

/** Formats a standard as `restricted:latest` or `baseline:v1.20`. */
export const formatStandard = ({ level, version }: Standard): string =>
  `${level}:${version === undefined ? 'latest' : `v1.${version}`}`;

/** For Pods with more containers than this, evaluation yields before each check. */
const maxContainersWithoutYield = 500;

/** Returns the violations of a Pod or Pod template. */
export function* findViolations(
  pod: JsonObject | undefined,
  { level, version: requested = Infinity, newest = defaultMinor }: Standard,
): Incremental<readonly Violation[]> {
  const version = Math.min(requested, newest);
  if (level === 'privileged') return [];
  const isInVersion = ({ since = 0 }: Control): boolean => since <= version;
  const restrictedChecks = level === 'restricted' ? restricted.filter(isInVersion) : [];
  const baselineChecks = baseline.filter(
    (control) =>
      isInVersion(control) && restrictedChecks.every(({ name }) => name !== control.name),
  );
  const view = toPodView(pod);
  const isRelaxed = ({ relaxedForUserNamespaceAt }: Control): boolean =>
    view.usesUserNamespace && version >= 35 && relaxedForUserNamespaceAt === level;
  const violations: Violation[] = [];
  for (const control of [...baselineChecks, ...restrictedChecks]) {
    if (view.containers.length > maxContainersWithoutYield) yield;
    const violation = isRelaxed(control) ? undefined : control.find(view, version);
    if (violation !== undefined) violations.push(violation);
  }
  return violations;
}

export const formatViolations = (violations: readonly Violation[]): string =>
  violations.map(({ title, detail }) => `${title} (${detail})`).join(', ');
