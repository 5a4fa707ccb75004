// Tests the APF work estimator, which computes seats before a request is decoded.
import { expect, it } from '@jest/globals';
import { estimateSeats } from '../../../../apiserver/http/flow-control/work-estimator.js';
import { parseRequestInfo } from '../../../../apiserver/http/filters/request-info.js';

it.each([
  ['', 10],
  ['limit=1', 1],
  ['limit=1&labelSelector=a', 10],
  ['limit=1&labelSelecto%72=a', 10],
  ['a=%26limit=1', 10],
  ['a=%26limit%3D1', 10],
  ['watch=1', 1],
  ['watch=1&sendInitialEvents=true', 10],
  ['watch=1&s%65ndInitialEvents=true', 10],
])('a list of thousands of objects with ?%s takes %i seats', (search, seats) => {
  const info = parseRequestInfo('GET', '/api/v1/pods', search);
  const known = { objects: (_: object, max: number) => Math.min(5000, max), watchers: () => 0 };
  expect(estimateSeats({ info, search, bodyBytes: 0 }, 100, known)).toBe(seats);
});

it.each([
  [100, 1],
  [256 * 1024, 1],
  [1024 * 1024, 4],
  [3 * 1024 * 1024, 10],
  [undefined, 10],
])('a write that sends %s bytes takes %i seats', (bodyBytes, seats) => {
  const info = parseRequestInfo('POST', '/api/v1/namespaces/a/pods', '');
  const known = { objects: () => 0, watchers: () => 0 };
  expect(estimateSeats({ info, search: '', bodyBytes }, 100, known)).toBe(seats);
});
