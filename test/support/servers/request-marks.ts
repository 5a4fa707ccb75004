import type { TraceMark } from '../../../store/trace.ts';

/** Selects the marks of one request, including those of its log entries and revisions. */
export function selectRequestMarks(id: string, marks: readonly TraceMark[]): readonly TraceMark[] {
  const indexes = marks.flatMap((each) =>
    each.mark === 'entryAppended' && each.ids.includes(id) ? [each.index] : [],
  );
  const revisions = new Set(
    marks.flatMap((each) => (each.mark === 'applied' && each.id === id ? [each.revision] : [])),
  );
  const reached = new Map<string, number>();
  /** A mark covers all entries up to its index that no earlier mark covered. */
  const isFirstToCover = (stage: string, index: number): boolean => {
    const before = reached.get(stage) ?? 0;
    reached.set(stage, Math.max(before, index));
    return indexes.some((own) => own > before && own <= index);
  };
  return marks.filter((each) => {
    switch (each.mark) {
      case 'entryAppended':
        return each.ids.includes(id);
      case 'entrySynced':
        return isFirstToCover(`saved by ${each.member}`, each.index);
      case 'committed':
        return isFirstToCover('committed', each.index);
      case 'entryApplied':
        return indexes.includes(each.index);
      case 'delivered':
        return revisions.has(each.revision);
      case 'written':
      case 'reconciled':
      case 'snapshotServed':
      case 'maintained':
        return false;
      default:
        return each.id === id;
    }
  });
}
