// The rules are from "Kubernetes API Concepts" and the reference of the common parameters.
import {
  listParameters,
  readBoolean,
  readInteger,
  toAdmissionOptions,
  writeParameters,
  parseResourceVersion,
} from '../../../apiserver/rest/query-options.ts';

const parsers = {
  list: (query) => listParameters(query, false),
  watch: (query) => listParameters(query, true),
  patch: (query) => writeParameters(query, 'PatchOptions'),
  apply: (query) => writeParameters(query, 'PatchOptions', true),
};

it.each([
  ['list', 'resourceVersionMatch=Exact', 'unless resourceVersion is provided'],
  ['list', 'resourceVersionMatch=Exact&resourceVersion=0', 'forbidden for resourceVersion "0"'],
  ['list', 'resourceVersionMatch=Exact&resourceVersion=1&continue=a', 'when continue is provided'],
  ['list', 'resourceVersionMatch=Newest&resourceVersion=1', 'Unsupported value: "Newest"'],
  ['list', 'sendInitialEvents=false', 'sendInitialEvents: Forbidden'],
  ['list', 'limit=1x', 'invalid syntax'],
  ['list', 'limit=x1', 'invalid syntax'],
  ['list', `limit=${2n ** 63n}`, 'value out of range'],
  ['watch', 'sendInitialEvents=true', 'requires setting resourceVersionMatch'],
  ['watch', 'resourceVersionMatch=NotOlderThan', 'unless sendInitialEvents is provided'],
  ['watch', 'resourceVersionMatch=Exact', 'supported values: "NotOlderThan"'],
  [
    'watch',
    'resourceVersionMatch=NotOlderThan&sendInitialEvents&continue=a',
    'when continue is provided',
  ],
  ['patch', 'force=false', 'force: Forbidden'],
  ['patch', 'fieldValidation=strict', 'supported values: "", "Ignore", "Strict", "Warn"'],
  ['patch', 'fieldManager=é %0A', 'U+000A (at position 3)'],
  ['patch', `fieldManager=${'é'.repeat(65)}`, 'fieldManager: Too long'],
  ['apply', '', 'fieldManager: Required value'],
])('a %s with %j is rejected', (verb, query, message) => {
  expect(() => parsers[verb](new URLSearchParams(query))).toThrow(message);
});

it('the options of a write reach the handler and admission', () => {
  const options = { fieldManager: 'a '.repeat(64), fieldValidation: 'Strict' };
  const query = new URLSearchParams({ ...options, dryRun: 'All' });
  const typeMeta = { kind: 'PatchOptions', apiVersion: 'meta.k8s.io/v1' };
  expect(parsers.apply(query)).toEqual({ ...options, isDryRun: true, force: false });
  expect(toAdmissionOptions('PatchOptions', query)).toEqual({
    ...typeMeta,
    ...options,
    dryRun: ['All'],
  });
  expect(toAdmissionOptions('PatchOptions', new URLSearchParams())).toEqual(typeMeta);
});

it('booleans and integers are read as in Go', () => {
  const read = (reader) => (a) => reader(new URLSearchParams({ a }), 'a');
  expect(['0', 'False', '', 'no'].map(read(readBoolean))).toEqual([false, false, true, true]);
  expect(['+12', '-12'].map(read(readInteger))).toEqual([12, -12]);
});

it.each(['1x', 'x1'])('parseResourceVersion rejects %s', (text) => {
  expect(() => parseResourceVersion(text)).toThrow('invalid syntax');
});
