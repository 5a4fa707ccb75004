// An entry of the baseline names a mistake in terms that do not change when its file is edited.
import { getOrCompute } from '../../../runtime/collections.js';
import { portablePath } from '../../repository/files/root.js';
import { groupByMistake, type Finding } from '../findings/finding.js';
import { qualifiedKindOf, stdinName } from '../input.js';
import { realPathOf } from '../survey.js';
import type { Diagnostic, DiagnosticCode } from '../types.js';

export interface Entry {
  /** Relative to the baseline, with forward slashes. A kind without a schema has no file. */
  readonly file?: string | undefined;
  readonly code: DiagnosticCode;
  /** A warning that turns into an error, as when its file gets deployed, is a new finding. */
  readonly severity: Diagnostic['severity'];
  /** `KIND/NAME`, or `KIND` in a chart, or `APIVERSION/KIND` for a kind without a schema. */
  readonly object?: string | undefined;
  /** It has no indices, as in `spec.containers[].image`, because a new item would shift them. */
  readonly field?: string | undefined;
  /** Whether only a run with `allTemplates` finds the mistake. */
  readonly allTemplates?: boolean | undefined;
  /** The number of mistakes. */
  readonly count: number;
  /** The number of roots and cases that an error breaks, if there are several. */
  readonly builds?: number | undefined;
}

type Counts = Pick<Entry, 'count' | 'builds'>;
export type EntryName = Omit<Entry, keyof Counts>;

export const exceeds = (counts: Counts, limit: Counts | undefined): boolean =>
  limit === undefined || counts.count > limit.count || (counts.builds ?? 1) > (limit.builds ?? 1);

const toCounts = (count: number, builds: number): Counts => ({
  count,
  builds: builds > 1 ? builds : undefined,
});

/** If the map already has the key, the higher counts apply. */
export function addEntry(entries: Map<string, Entry>, key: string, entry: Entry): void {
  const old = entries.get(key);
  const counts =
    old && toCounts(Math.max(old.count, entry.count), Math.max(old.builds ?? 1, entry.builds ?? 1));
  entries.set(key, counts === undefined ? entry : { ...entry, ...counts });
}

/** The keys sort by file. */
export const keyOf = ({ file, object, field, code, severity, allTemplates }: EntryName): string =>
  [file, object, field, code, severity, allTemplates === true].join('\0');

export function indexEntries(entries: readonly Entry[]): Map<string, Entry> {
  const byKey = new Map<string, Entry>();
  for (const entry of entries) addEntry(byKey, keyOf(entry), entry);
  return byKey;
}

export class EntryNamer {
  readonly #directory: string;
  /** The name of each file in an entry, by its name in the report. */
  readonly #files = new Map([[stdinName, stdinName]]);

  /** @param directory The real directory of the baseline. */
  constructor(directory: string) {
    this.#directory = directory;
  }

  nameOf(finding: Finding): EntryName {
    const { file, code, severity, object, field } = finding.diagnostic;
    // A report has one such warning for each kind, in whichever file comes first.
    if (code === 'missing-schema' && object !== undefined)
      return { code, severity, object: qualifiedKindOf(object) };
    return {
      file: getOrCompute(
        this.#files,
        file,
        () => portablePath(this.#directory, realPathOf(file)) || '.',
      ),
      code,
      severity,
      object: objectOf(finding),
      field: field?.replaceAll(/\[\d+\]/g, '[]'),
      allTemplates: finding.facts.includes('from-generated-values') || undefined,
    };
  }
}

/** A rendered name may have a hash, a version or a random part, so only the written one is used. */
function objectOf({ diagnostic: { object }, input }: Finding): string | undefined {
  if (object === undefined) return undefined;
  if (input.isChartOutput === true) return object.kind;
  return `${object.kind}/${input.writtenName ?? object.name}`;
}

/** Counts the findings of one entry. */
export function countFindings({ file, severity }: EntryName, findings: readonly Finding[]): Counts {
  if (file === undefined || findings.length === 1) return toCounts(1, 1);
  const builds = new Set(findings.map(({ input }) => input.root ?? input.chartCase));
  return toCounts(groupByMistake(findings).length, severity === 'error' ? builds.size : 1);
}
