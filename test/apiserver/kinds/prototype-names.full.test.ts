// Names of Object.prototype properties must behave like any other string, both as field values and
// as map keys.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { setKey } from '../../../apiserver/apimachinery/json/util.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import type { Type } from '../../../apiserver/apimachinery/compiled-type.ts';
import type { Verb } from '../../../apiserver/kinds/resource.ts';
import { typeOf } from '../../../apiserver/schema/compile-type.ts';
import { kubernetesTypes } from '../../../apiserver/schema/type-registry.ts';
import { everyKind, type KindCase } from '../../support/objects/every-kind.ts';
import { RestFixture, parse, type TestRequest } from '../../support/servers/rest-fixture.ts';

/** Pairs each inherited name with a control string that name validation treats the same way. */
const namePairs = [
  ['constructor', 'construktor'],
  ['toString', 'toStrimg'],
  ['__proto__', '__prota__'],
] as const;

/** A property name, the first item of a list, or a key of a map. */
type Step = string | typeof item | typeof key;
const item = Symbol('item');
const key = Symbol('key');
type Path = readonly Step[];

/** Yields the path of every string. A struct shared by several kinds is visited only once. */
function* stringPaths(type: Type, walked: Set<string>, path: Path = []): Generator<Path> {
  if (type.leaf === 'string') yield path;
  if (type.leaf !== undefined) return;
  if (type.list !== undefined) yield* stringPaths(type.list.item, walked, [...path, item]);
  else if (type.map?.isStruct === true) {
    if (walked.has(type.goType)) return;
    walked.add(type.goType);
    for (const [name, field] of type.map.fields)
      yield* stringPaths(field.type, walked, [...path, name]);
  } else if (type.map?.valueType !== undefined) {
    yield [...path, key];
    yield* stringPaths(type.map.valueType, walked, [...path, 'k']);
  }
}

/** Returns a copy of the object with the word at the path, as a value or as a key. */
function withWord(value: Json | undefined, [step, ...below]: Path, word: string): Json {
  if (step === undefined) return word;
  if (step === item) {
    const [first, ...others] = Array.isArray(value) ? value : [];
    return [withWord(first, below, word), ...others];
  }
  const object: JsonObject = isJsonObject(value) ? { ...value } : {};
  if (step === key) setKey(object, word, '1');
  else object[step] = withWord(object[step], below, word);
  return object;
}

let fixture: RestFixture;
beforeAll(async () => {
  fixture = await new RestFixture().open();
  await fixture.create({ resource: 'namespaces', body: { metadata: { name: 'verbs' } } });
});
afterAll(() => fixture.close());

const requestTarget = ({ path, isNamespaced }: KindCase): TestRequest => {
  const [resource = '', version = '', group = ''] = path.split('/').reverse();
  return { group, version, resource, ...(isNamespaced && { namespace: 'verbs' }) };
};

/** Returns the response, its warnings and its table cells as one string. */
async function outcomeOf(verb: Verb, target: TestRequest): Promise<string> {
  const warnings: string[] = [];
  try {
    const call = { ...fixture.call(verb, target), warn: (text: string) => warnings.push(text) };
    const reply = await fixture.handler.handle(call);
    if (reply.type !== 'object') throw new Error(`answered with a ${reply.type}`);
    const object = parse(reply.entry.bytes);
    const cells = fixture.resource(target).columns.map(({ cell }) => cell(object));
    return JSON.stringify([object, cells, warnings]);
  } catch (error) {
    return JSON.stringify([error instanceof ApiError ? error.toStatus() : String(error), warnings]);
  }
}

/** Matches values that are generated for each request: UIDs and cluster IPs. */
const generatedValues = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|10\.0\.0\.\d+/g;

/** Masks the word (verbatim, lowercase and base64) and the generated values. */
const withoutWord = (response: string, word: string): string =>
  [word, word.toLowerCase(), btoa(word)]
    .reduce((text, form) => text.replaceAll(form, 'WORD'), response)
    .replace(generatedValues, 'DRAWN');

/** Tries both names of each pair at each path and returns the cases whose responses differ. */
async function differences(
  verb: Verb,
  target: TestRequest,
  object: object,
  paths: Path[],
): Promise<string[]> {
  const found: string[] = [];
  for (const path of paths) {
    const asStatus = path[0] === 'status' && verb === 'update' ? { subresource: 'status' } : {};
    for (const pair of namePairs) {
      const responses = pair.map(async (word) => {
        // Safe because the test cases are JSON.
        const body = withWord(object as JsonObject, path, word);
        const request = { ...target, ...asStatus, body, query: 'dryRun=All' };
        return withoutWord(await outcomeOf(verb, request), word);
      });
      const [odd, plain] = await Promise.all(responses);
      if (odd !== plain)
        found.push(`${verb} ${target.resource} ${path.map(String).join('.')}: ${odd} NOT ${plain}`);
    }
  }
  return found;
}

it('Object.prototype property names get the same responses as other names', async () => {
  const walked = new Set<string>();
  for (const kind of everyKind) {
    const target = requestTarget(kind);
    const name = kind.kind === 'APIService' ? 'v1.verbs.example.com' : (kind.name?.(1) ?? 'odd');
    const paths = [
      ...stringPaths(typeOf(fixture.resource(target).schema, kubernetesTypes), walked),
    ];
    const object = { metadata: { name }, ...kind.body };
    expect(await differences('create', target, object, paths)).toEqual([]);
    const created = await fixture.create({ ...target, body: object });
    expect(await differences('update', { ...target, name }, created, paths)).toEqual([]);
    await fixture.request('delete', { ...target, name });
  }
}, 120_000);
