// Tables and field selectors read only some members of an object, which may lack its zero values.
import * as fc from 'fast-check';
import { parseJson, stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { builtInResources } from '../../../apiserver/kinds/built-in-resources.ts';
import { Filler } from '../../support/objects/filler.ts';
import { kinds } from '../../support/objects/kinds.ts';

/** Drops the members for which `keeps` is false, and those that no cell is deep enough to read. */
function dropMembers(value, keeps, depth = 0) {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => dropMembers(item, keeps, depth));
  const members = Object.entries(value).filter(() => depth < 6 && keeps());
  return Object.fromEntries(
    members.map(([name, member]) => [name, dropMembers(member, keeps, depth + 1)]),
  );
}

const choices = await fc.sample(fc.nat(2), { numRuns: 997, plugins: [fc.unbiased()] });

// A converted resource is always decoded, which adds its zero values.
const resources = builtInResources(kinds).filter(({ storage }) => storage.conversion === undefined);

it.each(resources)(
  'a partial read of $version $plural has the cells and fields of a whole one',
  (resource) => {
    const { columns, rowConditions, readColumnMembers, selectableFields, fieldReaders } = resource;
    const rowOf = (object) => [columns.map(({ cell }) => cell(object)), rowConditions?.(object)];
    const full = dropMembers(new Filler().fill({ $ref: resource.schema }), () => true);
    let choiceCount = 0;
    const keeps = () => choices[choiceCount++ % choices.length] > 0;
    for (let round = 0; round < 100; round++) {
      const sparse = dropMembers(full, keeps);
      const json = Buffer.from(stringifyJson(sparse));
      const whole = parseJson(json.toString());
      resource.storage.fillZeros?.(whole);
      expect(rowOf(readColumnMembers?.(json) ?? sparse)).toEqual(rowOf(whole));
      for (const [path, valueOf] of Object.entries(selectableFields))
        expect(valueOf(fieldReaders[path]?.(json) ?? sparse)).toBe(valueOf(whole));
    }
  },
);
