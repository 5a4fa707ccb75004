// An entry of the baseline names a mistake in terms that do not change when its file is edited.
import { getOrCompute, groupBy } from '../../../runtime/collections.js';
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
  readonly count: number;
}

export type EntryName = Omit<Entry, 'count'>;

/** The keys sort by file. */
export const keyOf = ({ file, object, field, code, severity, allTemplates }: EntryName): string =>
  [file, object, field, code, severity, allTemplates === true].join('\0');

/** If several entries have the same key, the highest count applies. */
export function indexEntries(entries: readonly Entry[]): Map<string, Entry> {
  const byKey = new Map<string, Entry>();
  for (const entry of entries) {
    const key = keyOf(entry);
    if (entry.count > (byKey.get(key)?.count ?? 0)) byKey.set(key, entry);
  }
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

/** Counts the findings of one entry. An error counts once for each root and case that it breaks. */
export function countFindings({ file, severity }: EntryName, findings: readonly Finding[]): number {
  if (file === undefined || findings.length === 1) return 1;
  const mistakes = groupByMistake(findings);
  if (severity === 'warning') return mistakes.length;
  const useOf = ({ input }: Finding): string => input.root ?? input.chartCase ?? '';
  return mistakes.reduce((sum, same) => sum + groupBy(same, useOf).size, 0);
}
