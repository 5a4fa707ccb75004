// The table of what older releases reject or drop. schemas/SOURCE.md says how it is recorded.
import { readFileSync } from 'node:fs';
import { packagePath } from '../../../apiserver/paths.js';

/** A feature is a kind, a field, some values of a field, or a part of CEL. */
export interface Feature {
  readonly apiVersion?: string;
  readonly kind?: string;
  /** A type such as `core.v1.PodSpec`, and a path in it that passes through lists. */
  readonly type?: string;
  readonly field?: string;
  /** A regular expression for the values that are concerned. Default: all of them. */
  readonly value?: string;
  /** Set if a release leaves the field alone in the templates of other kinds. */
  readonly kinds?: readonly string[];
  /** The value that asks for what a cluster does without the field. */
  readonly noEffect?: string | number | boolean;
  /** A name that `findCelFeatures` returns. */
  readonly cel?: string;
  /** The releases that reject the feature, and those that drop it, without strict validation. */
  readonly rejected?: readonly string[];
  readonly dropped?: readonly string[];
  /** The releases that do not know the field, so that strict validation rejects even a null. */
  readonly unknown?: readonly string[];
}

interface Table {
  /** From the oldest to the one that frontdesk implements. */
  readonly releases: readonly string[];
  readonly features: readonly Feature[];
}

let table: Table | undefined;

export const loadTable = (): Table =>
  // Safe because the file ships with the package.
  (table ??= JSON.parse(
    readFileSync(packagePath('schemas/kubernetes-versions.json'), 'utf8'),
  ) as Table);

/**
 * Returns `1.31` for `1.31`, `v1.31.4` or a provider's version such as `v1.31.4-eks-2d5f260`.
 * @throws Error if the release is not in the table.
 */
export function parseRelease(text: string): string {
  const { releases } = loadTable();
  const release = /^v?(\d+\.\d+)(?:\.\d+(?:[-+].+)?)?$/.exec(text)?.[1] ?? '';
  if (releases.includes(release)) return release;
  throw new Error(`expected a release from ${releases[0]} to ${releases.at(-1)}`);
}

export const findKindFeature = (apiVersion: string, kind: string): Feature | undefined =>
  loadTable().features.find((it) => it.kind === kind && it.apiVersion === apiVersion);
