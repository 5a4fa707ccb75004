// A rule that depends on another field must say so in its error. These tests find one that does not.
import { readdirSync, readFileSync } from 'node:fs';
import { loadAll } from 'js-yaml';
import { checkFile } from '../../../client/diagnostics/check-file.ts';
import { KindCatalog } from '../../../client/diagnostics/kind-catalog.ts';
import { findPaths, isError, memberAt, parentOf } from '../../../client/diagnostics/problem.ts';

const objectsDir = new URL('../../differential/fields/objects/', import.meta.url);
const catalog = new KindCatalog();

const errorsOf = (object, completeness) =>
  checkFile('', JSON.stringify(object), catalog, { completeness }).diagnostics.filter(isError);

/** The rules of these kinds compile a schema or an expression, which can depend on any field. */
const compilingKinds = /^CustomResourceDefinition$|AdmissionPolicy$/;

const validObjects = () =>
  readdirSync(objectsDir)
    .flatMap((file) => loadAll(readFileSync(new URL(file, objectsDir), 'utf8')))
    .filter((object) => !compilingKinds.test(object.kind))
    .filter((object) => errorsOf(object, 'complete').length === 0);

/** Gives each matching field in turn the value, and describes the errors that result. */
function changeEachField(matches, value, completeness) {
  const objects = validObjects();
  expect(objects.length).toBeGreaterThan(30);
  return objects.flatMap((object) =>
    findPaths(object, [], (old, path) => path.length > 1 && matches(old, path)).flatMap((path) => {
      const changed = structuredClone(object);
      memberAt(changed, parentOf(path))[path.at(-1)] = value;
      return errorsOf(changed, completeness).map(({ message }) => `${path.join('.')}: ${message}`);
    }),
  );
}

it('a valid object without any one of its fields is a valid partial object', () => {
  const isField = (_, path) => typeof path.at(-1) === 'string';
  expect(changeEachField(isField, undefined, 'partial')).toEqual([]);
});

it('a valid object stays valid with a variable in place of any one value', () => {
  const isScalar = (value) => typeof value !== 'object';
  expect(changeEachField(isScalar, '${VALUE}', 'complete')).toEqual([]);
});
