// An `Entry` is one line of the baseline, the file of accepted findings. Its fields `count` and
// `builds` say how often a mistake is accepted. The other fields are its ID, which says what the
// mistake is. The ID has no line number or message, so it survives unrelated edits.
import { existsSync } from 'node:fs';
import { groupByMistake, type Finding } from '../findings/finding.ts';
import { realPathOf } from '../survey.ts';
import type { Diagnostic, DiagnosticCode } from '../types.ts';

export interface Entry {
  /**
   * The path from the baseline's directory, with forward slashes. A `missing-schema` entry has no
   * file, because it accepts a kind without a schema in all files.
   */
  readonly file?: string | undefined;
  readonly code: DiagnosticCode;
  /** An accepted warning is reported again if it becomes an error, as when its file is deployed. */
  readonly severity: Diagnostic['severity'];
  /** `KIND/NAME`, or `KIND` in a chart, or `APIVERSION/KIND` for a kind without a schema. */
  readonly object?: string | undefined;
  /** The field without list indexes, as in `spec.containers[].image`, because those may shift. */
  readonly field?: string | undefined;
  /**
   * A hash of the mistake's text and place (see fingerprint.ts). An entry without one accepts any
   * mistake that its other fields describe.
   */
  readonly fingerprint?: string | undefined;
  /**
   * Whether only --all-templates finds the mistake, because the chart's values disable its lines.
   */
  readonly allTemplates?: boolean | undefined;
  /** The number of mistakes with this ID, such as 2 for the same typo in two ports without names. */
  readonly count: number;
  /**
   * The number of builds that an error breaks, if there are several. A build is a kustomize root,
   * such as an overlay, or a chart with one set of values.
   */
  readonly builds?: number | undefined;
}

export type Counts = Pick<Entry, 'count' | 'builds'>;
export type EntryId = Omit<Entry, keyof Counts>;

/** The findings that have the same ID, and therefore belong to one entry. */
export interface FindingGroup {
  readonly id: EntryId;
  /** The result of `keyOf(id)`. */
  readonly key: string;
  readonly findings: readonly Finding[];
  readonly counts: Counts;
}

export const exceeds = (counts: Counts, limit: Counts): boolean =>
  counts.count > limit.count || (counts.builds ?? 1) > (limit.builds ?? 1);

/** Returns `Service` for `Service/web`. Do not pass the `APIVERSION/KIND` of `missing-schema`. */
export const kindOf = ({ object = '' }: EntryId): string => object.replace(/\/.*/s, '');

/**
 * Whether the entry's object is `KIND/NAME`, and not a chart's `KIND` or absent, as for a failed
 * build. Do not pass a `missing-schema` entry, whose `APIVERSION/KIND` has a slash too.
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

/** Returns an ID as a string. The file comes first, because the baseline is sorted by this key. */
export function keyOf(id: EntryId): string {
  const { file, object, field, code, severity, allTemplates, fingerprint } = id;
  return [file, object, field, code, severity, allTemplates === true, fingerprint].join('\0');
}

/** Indexes entries by `keyOf`. A git merge may repeat an ID, which then gets the higher counts. */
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
export function countFindings({ file, severity }: EntryId, findings: readonly Finding[]): Counts {
  const isMissingSchema = file === undefined;
  if (isMissingSchema || findings.length === 1) return toCounts(1, 1);
  const builds = new Set(findings.map(({ input }) => input.root ?? input.chartCase));
  // Three overlays that find the same typo in their base are one mistake in three builds. Builds
  // count only for an error, because each of them is then a failed deployment.
  return toCounts(groupByMistake(findings).length, severity === 'error' ? builds.size : 1);
}
