import { describe, expect, it } from '@jest/globals';
import { excerptLog, excerptRequests } from '../../../checkers/test-controller/evidence.js';

const request = (verb, fields = {}) => ({
  verb,
  kind: 'Pod',
  resource: 'pods',
  subresource: '',
  namespace: 'default',
  name: 'web',
  code: 200,
  ...fields,
});

describe('the evidence of a finding', () => {
  it('keeps the fault and the first of each rejection, with each gap in its place', () => {
    const patches = (count) => Array(count).fill(request('patch'));
    const exists = request('create', { code: 409, reason: 'AlreadyExists' });
    const failed = request('create', { code: 500, fault: { id: 1, type: 'error' } });
    expect(
      excerptRequests([...patches(2), failed, ...patches(3), exists, exists, ...patches(9)]),
    ).toEqual([
      '(2 more)',
      'create Pod default/web: 500 (injected)',
      '(3 more)',
      'create Pod default/web: 409 AlreadyExists',
      '(2 more)',
      ...Array(8).fill('patch Pod default/web: 200'),
    ]);
  });

  it.each([
    'kr8s.ServerError: pods "web" already exists',
    '{"level":"error","msg":"failed"}',
    'E0102 15:04:05.000000 1 main.go:1] failed',
  ])('keeps the earlier log line %s', (error) => {
    const lines = ['starting', error, 'a', 'b', 'c', 'd'];
    expect(excerptLog(lines, 2)).toEqual(['(…)', error, '(…)', 'c', 'd']);
    expect(excerptLog(lines, 6)).toEqual(lines);
  });
});
