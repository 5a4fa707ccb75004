// Converts a JSON pointer to a field path such as `spec.containers[0].name`, and to a sort key.
import type { Type } from '../apimachinery/compiled-type.ts';

export interface FieldPosition {
  readonly field: string;
  /**
   * The sort key: at each step, the field's position in its type or the item's index in its list.
   */
  readonly ranks: readonly number[];
}

export function resolvePointer(pointer: string, root: Type): FieldPosition {
  const ranks: number[] = [];
  let field = '';
  let type: Type | undefined = root;
  for (const segment of splitPointer(pointer)) {
    const { leaf, map, list }: Partial<Type> = type ?? {};
    if (leaf === undefined && map?.isStruct === false) {
      field += `[${segment}]`;
      ranks.push(0);
      type = map.valueType;
    } else if (leaf === undefined && list !== undefined) {
      field += `[${segment}]`;
      ranks.push(Number(segment));
      type = list.item;
    } else {
      field += field === '' ? segment : `.${segment}`;
      if (leaf === undefined && map !== undefined)
        ranks.push([...map.fields.keys()].indexOf(segment));
      type = map?.fields.get(segment)?.type;
    }
  }
  return { field, ranks };
}

const splitPointer = (pointer: string): string[] =>
  pointer
    .split('/')
    .slice(1)
    .map((segment) => segment.replaceAll('~1', '/').replaceAll('~0', '~'));

export function compareRanks(a: readonly number[], b: readonly number[]): number {
  for (const [index, rank] of a.entries()) {
    const other = b[index];
    if (other === undefined) return 1;
    if (rank !== other) return rank - other;
  }
  return a.length - b.length;
}
