import { computeAcceptedNames, crdNamesToJson } from '../../../controllers/crd/naming.ts';

const none = { plural: '', singular: '', shortNames: [], kind: '', listKind: '', categories: [] };
const namesOf = (word) => ({
  plural: `${word}s`,
  singular: word,
  shortNames: [`${word}1`],
  kind: `${word}Kind`,
  listKind: `${word}List`,
  categories: [`${word}-category`],
});
const [lamp, desk] = [namesOf('lamp'), namesOf('desk')];
const others = [namesOf('chair'), desk];

const type = 'NamesAccepted';
const noConflicts = { type, status: 'True', reason: 'NoConflicts', message: 'no conflicts found' };
const resourceFields = ['plural', 'singular', 'shortNames'];
const kindFields = ['kind', 'listKind'];

describe.each([
  ['plural', resourceFields, 'PluralConflict'],
  ['singular', resourceFields, 'SingularConflict'],
  ['shortNames', resourceFields, 'ShortNamesConflict'],
  ['kind', kindFields, 'KindConflict'],
  ['listKind', kindFields, 'ListKindConflict'],
  ['categories', [], undefined],
])('a name in %s', (field, conflictingFields, reason) => {
  function requestNameOf(otherField) {
    const [name] = [desk[otherField]].flat();
    return { name, requested: { ...lamp, [field]: Array.isArray(lamp[field]) ? [name] : name } };
  }

  for (const otherField of conflictingFields)
    it(`is refused if it is in another CRD's ${otherField}, and the current name stays`, () => {
      const { name, requested } = requestNameOf(otherField);
      for (const current of [none, namesOf('old')])
        expect(computeAcceptedNames(requested, current, others)).toEqual({
          accepted: { ...lamp, [field]: current[field] },
          condition: { type, status: 'False', reason, message: `"${name}" is already in use` },
        });
    });

  it.each(Object.keys(desk).filter((other) => !conflictingFields.includes(other)))(
    "is accepted although it is in another CRD's %s",
    (otherField) => {
      const { requested } = requestNameOf(otherField);
      expect(computeAcceptedNames(requested, none, others)).toEqual({
        accepted: requested,
        condition: noConflicts,
      });
    },
  );

  it('stays accepted when another CRD has it too', () => {
    const { requested } = requestNameOf(field);
    expect(computeAcceptedNames(requested, requested, others)).toEqual({
      accepted: requested,
      condition: noConflicts,
    });
  });
});

it('accepts no new short name if some are in use, and reports each of those', () => {
  const requested = { ...lamp, shortNames: ['desk1', 'free', 'chairs'] };
  expect(computeAcceptedNames(requested, lamp, others)).toMatchObject({
    accepted: lamp,
    condition: { message: '["desk1" is already in use, "chairs" is already in use]' },
  });
});

it.each([
  ['plural', 'singular', 'SingularConflict'],
  ['singular', 'shortNames', 'ShortNamesConflict'],
  ['shortNames', 'kind', 'KindConflict'],
  ['kind', 'listKind', 'ListKindConflict'],
])('reports conflicts in both %s and %s as a %s', (first, second, reason) => {
  const requested = { ...lamp, [first]: desk[first], [second]: desk[second] };
  expect(computeAcceptedNames(requested, none, others).condition.reason).toBe(reason);
});

it('crdNamesToJson omits empty names, except for the plural and the kind', () => {
  expect(crdNamesToJson(lamp)).toEqual(lamp);
  expect(crdNamesToJson(none)).toEqual({ plural: '', kind: '' });
});
