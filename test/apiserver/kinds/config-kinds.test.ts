// Tests the validation and immutability of ConfigMaps and Secrets.
import { describe, expect, it } from '@jest/globals';
import { cloneJson } from '../../../apiserver/apimachinery/json/json.js';
import {
  type Change,
  created,
  createErrors,
  expectErrors,
  objectOf,
  set,
  strategyOf,
  updateErrors,
} from './support.js';

describe('a ConfigMap', () => {
  const maps = strategyOf('configmaps');
  const map = objectOf('ConfigMap', 'conf', { data: { key: 'value' } });
  const keyRule =
    "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')";

  it.each<[string, Change[], string[]]>([
    ['no empty key', [['data', { '': 'x' }]], [`data[]: Invalid value: "": ${keyRule}`]],
    [
      'no key that starts with two dots',
      [['data', { '..a': 'x' }]],
      [`data[..a]: Invalid value: "..a": must not start with '..'`],
    ],
    [
      'no key in both data and binaryData',
      [['binaryData', { key: 'AAAA' }]],
      ['data[key]: Invalid value: "key": duplicate of key present in binaryData'],
    ],
    [
      'at most 1 MiB',
      [['data', { a: 'x'.repeat(1_048_577) }]],
      [': Too long: may not be more than 1048576 bytes'],
    ],
  ])('has %s', (_what, changes, errors) => {
    expectErrors(maps, map, changes, errors);
  });

  it('measures its size in decoded bytes', () => {
    expect(
      createErrors(
        maps,
        objectOf('ConfigMap', 'a', {
          binaryData: { a: Buffer.alloc(1_048_576).toString('base64') },
        }),
      ),
    ).toEqual([]);
    expect(
      createErrors(maps, objectOf('ConfigMap', 'a', { data: { a: 'é'.repeat(524_289) } })),
    ).toHaveLength(1);
  });

  it('rejects data changes once it is immutable', () => {
    const fixed = { ...cloneJson(map), immutable: true };
    expect(
      updateErrors(maps, fixed, (next) => {
        set(next, 'metadata.labels', { a: 'b' });
      }),
    ).toEqual([]);
    expect(
      updateErrors(maps, fixed, (next) => {
        set(next, 'immutable', false);
        set(next, 'data.key', 'other');
      }),
    ).toEqual([
      'immutable: Forbidden: field is immutable when `immutable` is set',
      'data: Forbidden: field is immutable when `immutable` is set',
    ]);
  });
});

describe('a Secret', () => {
  const secrets = strategyOf('secrets');
  const secret = (type: string, data: Record<string, string>): ReturnType<typeof objectOf> =>
    objectOf('Secret', 's', { type, stringData: data });

  it('merges stringData over data and does not store it', () => {
    const object = created(
      secrets,
      objectOf('Secret', 's', { data: { a: 'eA==', b: 'eQ==' }, stringData: { a: 'new' } }),
    );
    expect(object).toMatchObject({ type: 'Opaque', data: { a: 'bmV3', b: 'eQ==' } });
    expect(object).not.toHaveProperty('stringData');
  });

  it.each<[string, Record<string, string>, string[]]>([
    ['Opaque', {}, []],
    ['example.com/own', {}, []],
    ['kubernetes.io/tls', { 'tls.crt': 'x' }, ['data[tls.key]: Required value']],
    ['kubernetes.io/tls', { 'tls.crt': 'x', 'tls.key': '' }, []],
    ['kubernetes.io/dockerconfigjson', {}, ['data[.dockerconfigjson]: Required value']],
    ['kubernetes.io/dockerconfigjson', { '.dockerconfigjson': '{}' }, []],
    [
      'kubernetes.io/dockerconfigjson',
      { '.dockerconfigjson': 'x' },
      [
        `data[.dockerconfigjson]: Invalid value: "<secret contents redacted>": invalid character 'x' looking for beginning of value`,
      ],
    ],
    [
      'kubernetes.io/basic-auth',
      {},
      ['data[username]: Required value', 'data[password]: Required value'],
    ],
    ['kubernetes.io/basic-auth', { username: 'a' }, []],
    ['kubernetes.io/ssh-auth', {}, ['data[ssh-privatekey]: Required value']],
    [
      'kubernetes.io/service-account-token',
      {},
      ['metadata.annotations[kubernetes.io/service-account.name]: Required value'],
    ],
  ])('of type %s with %j', (type, data, errors) => {
    expect(createErrors(secrets, secret(type, data))).toEqual(errors);
  });

  it('has an immutable type', () => {
    const old = created(secrets, secret('Opaque', { a: 'b' }));
    expect(
      updateErrors(secrets, old, (next) => {
        set(next, 'type', 'other');
      }),
    ).toEqual(['type: Invalid value: "other": field is immutable']);
  });
});
