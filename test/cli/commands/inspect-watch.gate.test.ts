import { changedFields } from '../../../apiserver/apimachinery/json/diff.ts';
import { describeFields } from '../../../cli/commands/inspect-watch.ts';

const paths = (before: unknown, after: unknown): string[] =>
  changedFields(before, after, 100).map(({ path }) => path);

describe('changedFields', () => {
  it('identifies list items by name and puts keys with special characters in brackets', () => {
    const before = {
      spec: { containers: [{ name: 'a', image: 'x' }, { name: 'b' }], args: ['1'] },
    };
    const after = {
      spec: { containers: [{ name: 'b' }, { name: 'a', image: 'y' }], args: ['1', '2'] },
      metadata: { labels: { 'a.b/c': 'd' } },
    };
    expect(paths(before, after)).toEqual(['spec.containers[a].image', 'spec.args[1]', 'metadata']);
    expect(paths({ l: { 'a.b/c': 1 } }, { l: { 'a.b/c': 2 } })).toEqual(['l["a.b/c"]']);
  });

  it('reports added fields, removed fields and type changes', () => {
    expect(changedFields({ a: 1, b: [1] }, { c: null, b: { d: 1 } }, 9)).toEqual([
      { path: 'c', before: undefined, after: null },
      { path: 'b', before: [1], after: { d: 1 } },
      { path: 'a', before: 1, after: undefined },
    ]);
  });

  it('stops at the limit', () => {
    const many = Array.from({ length: 1000 }, (_, index) => index);
    expect(changedFields(many, many.toReversed(), 3)).toHaveLength(3);
  });
});

describe('describeFields', () => {
  it('truncates paths before values when the line is too narrow', () => {
    const entry = (image: string) => ({ key: 'a', value: { spec: { image, size: 1 } } });
    const line = (width: number): string => describeFields(entry('x:1'), entry('x:2'), width);
    expect(line(40)).toBe('spec.image: "x:1" → "x:2"');
    expect(line(24)).toBe('….image: "x:1" → "x:2"');
  });
});
