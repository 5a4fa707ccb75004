// Names that every JavaScript object inherits are ordinary text to a client: as the value of any field and as a key of any
// map they are answered as a word of the same letters is that nothing inherits.
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import { setKey } from '../../../apiserver/apimachinery/json/keys.js';
import { isJsonObject, type Json, type JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Type } from '../../../apiserver/apimachinery/compiled-type.js';
import type { Verb } from '../../../apiserver/kinds/resource.js';
import { typeOf } from '../../../apiserver/schema/compile-type.js';
import { kubernetesTypes } from '../../../apiserver/schema/type-registry.js';
import { everyKind, type KindCase } from '../../support/every-kind.js';
import { Desk, parse, type Ask } from '../../support/rest-fixture.js';

/** Each with its ordinary twin: the same characters where rules for names look at them. */
const twins = [
  ['constructor', 'construktor'],
  ['toString', 'toStrimg'],
  ['__proto__', '__prota__'],
] as const;

/** A member; the first item of a list; the one key of a map. */
type Step = string | typeof item | typeof key;
const item = Symbol('item');
const key = Symbol('key');
type Path = readonly Step[];

/** Everywhere that text can stand. A struct that many kinds have is walked in the first of them. */
function* textPaths(type: Type, walked: Set<string>, path: Path = []): Generator<Path> {
  if (type.leaf === 'string') yield path;
  if (type.leaf !== undefined) return;
  if (type.list !== undefined) yield* textPaths(type.list.item, walked, [...path, item]);
  else if (type.map?.isStruct === true) {
    if (walked.has(type.goType)) return;
    walked.add(type.goType);
    for (const [name, field] of type.map.fields)
      yield* textPaths(field.type, walked, [...path, name]);
  } else if (type.map?.others !== undefined) {
    yield [...path, key];
    yield* textPaths(type.map.others, walked, [...path, 'k']);
  }
}

/** A copy of the object that has the word there, as a value or as a key. */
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

let desk: Desk;
beforeAll(async () => {
  desk = await new Desk().open();
  await desk.create({ resource: 'namespaces', body: { metadata: { name: 'verbs' } } });
});
afterAll(() => desk.close());

const placeOf = ({ path, isNamespaced }: KindCase): Ask => {
  const [resource = '', version = '', group = ''] = path.split('/').reverse();
  return { group, version, resource, ...(isNamespaced && { namespace: 'verbs' }) };
};

/** What comes of the request, with its warnings, and what `kubectl get` prints of the object. */
async function outcomeOf(verb: Verb, ask: Ask): Promise<string> {
  const warnings: string[] = [];
  try {
    const call = { ...desk.call(verb, ask), warn: (text: string) => warnings.push(text) };
    const reply = await desk.rest.handle(call);
    if (reply.type !== 'object') throw new Error(`answered with a ${reply.type}`);
    const object = parse(reply.entry.bytes);
    const cells = desk.resource(ask).columns.map(({ cell }) => cell(object, 0));
    return JSON.stringify([object, cells, warnings]);
  } catch (error) {
    return JSON.stringify([error instanceof ApiError ? error.toStatus() : String(error), warnings]);
  }
}

/** What each request draws anew. */
const drawn = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|10\.0\.0\.\d+/g;

/** Without the word: as it is, in small letters, and as a Secret holds it. */
const withoutWord = (answer: string, word: string): string =>
  [word, word.toLowerCase(), btoa(word)]
    .reduce((text, form) => text.replaceAll(form, 'WORD'), answer)
    .replace(drawn, 'DRAWN');

/** Where the answers to the two twins differ when one after another stands in each place. */
async function differences(verb: Verb, ask: Ask, object: object, paths: Path[]): Promise<string[]> {
  const found: string[] = [];
  for (const path of paths) {
    const asStatus = path[0] === 'status' && verb === 'update' ? { subresource: 'status' } : {};
    for (const pair of twins) {
      const answers = pair.map(async (word) => {
        const body = withWord(object as JsonObject, path, word); // as: the cases are JSON
        const asked = { ...ask, ...asStatus, body, query: 'dryRun=All' };
        return withoutWord(await outcomeOf(verb, asked), word);
      });
      const [odd, plain] = await Promise.all(answers);
      if (odd !== plain)
        found.push(`${verb} ${ask.resource} ${path.map(String).join('.')}: ${odd} NOT ${plain}`);
    }
  }
  return found;
}

it('are answered as other names are', async () => {
  const walked = new Set<string>();
  for (const kind of everyKind) {
    const ask = placeOf(kind);
    const name = kind.kind === 'APIService' ? 'v1.verbs.example.com' : (kind.name?.(1) ?? 'odd');
    const paths = [...textPaths(typeOf(desk.resource(ask).schema, kubernetesTypes), walked)];
    const object = { metadata: { name }, ...kind.body };
    expect(await differences('create', ask, object, paths)).toEqual([]);
    const made = await desk.create({ ...ask, body: object });
    expect(await differences('update', { ...ask, name }, made, paths)).toEqual([]);
    await desk.ask('delete', { ...ask, name });
  }
}, 120_000);
