// An `Entry` is one line of the baseline, the file of accepted findings. It has a name, which says
// what the mistake is, and counts, which say how often it is accepted. The name has no line number or
// message, so that it stays the same when the file is edited. This file compares and counts entries.
import { existsSync } from 'node:fs';
import { groupByMistake, type Finding } from '../findings/finding.js';
import { realPathOf } from '../survey.js';
import type { Diagnostic, DiagnosticCode } from '../types.js';

export interface Entry {
  /**
   * The path from the baseline's directory, with forward slashes. A `missing-schema` entry has no
   * file, because it accepts a kind without a schema in all files.
   */
  readonly file?: string | undefined;
  readonly code: DiagnosticCode;
  /** A warning may become an error once a cluster deploys its file, and is then a new finding. */
  readonly severity: Diagnostic['severity'];
  /** `KIND/NAME`, or `KIND` in a chart, or `APIVERSION/KIND` for a kind without a schema. */
  readonly object?: string | undefined;
  /** The field without list indexes, as in `spec.containers[].image`, because those may shift. */
  readonly field?: string | undefined;
  /**
   * Whether only --all-templates finds the mistake, because the chart's values disable its lines.
   */
  readonly allTemplates?: boolean | undefined;
  /** The number of mistakes with this name, such as 2 for the same typo in two containers. */
  readonly count: number;
  /**
   * The number of builds that an error breaks, if there are several. A build is a kustomize root,
   * such as an overlay, or a chart with one set of values.
   */
  readonly builds?: number | undefined;
}

export type Counts = Pick<Entry, 'count' | 'builds'>;
export type EntryName = Omit<Entry, keyof Counts>;

/** The findings that have the same name, and therefore belong to one entry. */
export interface FindingGroup {
  readonly name: EntryName;
  /** The result of `keyOf(name)`. */
  readonly key: string;
  readonly findings: readonly Finding[];
  readonly counts: Counts;
}

export const exceeds = (counts: Counts, limit: Counts): boolean =>
  counts.count > limit.count || (counts.builds ?? 1) > (limit.builds ?? 1);

/** Returns `Service` for the object `Service/web`. */
export const kindOf = ({ object = '' }: EntryName): string => object.replace(/\/.*/s, '');

/**
 * Whether the entry's object is `KIND/NAME`. An entry for a chart's output has only a kind, and an
 * entry for a failed build has no object at all.
 */
export const hasObjectName = ({ object = '' }: Pick<Entry, 'object'>): boolean =>
  object.includes('/');

/**
 * Whether an entry's file was deleted or moved. Entries record real paths, so a path that now leads
 * through a symbolic link counts as moved.
 */
export const isGone = (path: string): boolean => !existsSync(path) || realPathOf(path) !== path;

const toCounts = (count: number, builds: number): Counts => ({
  count,
  builds: builds > 1 ? builds : undefined,
});

/**
 * Returns a string that identifies an entry. It starts with the file, by which entries are sorted.
 */
export const keyOf = ({ file, object, field, code, severity, allTemplates }: EntryName): string =>
  [file, object, field, code, severity, allTemplates === true].join('\0');

/**
 * Indexes entries by `keyOf`. If two have the same name, as after a git merge, the higher counts
 * apply.
 */
export function indexEntries(entries: readonly Entry[]): Map<string, Entry> {
  const byKey = new Map<string, Entry>();
  for (const entry of entries) {
    const key = keyOf(entry);
    const other = byKey.get(key);
    byKey.set(key, other === undefined ? entry : { ...entry, ...maxCounts(entry, other) });
  }
  return byKey;
}

const maxCounts = (a: Counts, b: Counts): Counts =>
  toCounts(Math.max(a.count, b.count), Math.max(a.builds ?? 1, b.builds ?? 1));

/** Counts the findings of one entry. A kind without a schema counts once, however many objects have it. */
export function countFindings({ file, severity }: EntryName, findings: readonly Finding[]): Counts {
  const isMissingSchema = file === undefined;
  if (isMissingSchema || findings.length === 1) return toCounts(1, 1);
  const builds = new Set(findings.map(({ input }) => input.root ?? input.chartCase));
  // Three overlays that find the same typo in their base are one mistake in three builds. Builds
  // count only for an error, because each further build with an error is one more failed
  // deployment.
  return toCounts(groupByMistake(findings).length, severity === 'error' ? builds.size : 1);
}
