// Tests the APF work estimator, which computes seats before a request is decoded.
import {
  estimateSeats,
  estimateWatchFanOutMs,
} from '../../../../apiserver/http/flow-control/work-estimator.ts';
import { parseRequestInfo } from '../../../../apiserver/http/filters/request-info.ts';

it.each([
  ['', 10],
  ['limit=1', 1],
  ['a=b&limit=250', 3],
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

it.each([
  ['/api/v1/pods', 0, 1],
  ['/api/v1/pods', 20, 3],
  ['/api/v1/nodes/a', 100, 1],
  ['/version', 100, 1],
])('a GET of %s in a level of %i seats takes %i', (path, nominal, seats) => {
  const request = { info: parseRequestInfo('GET', path, ''), search: '', bodyBytes: 0 };
  expect(estimateSeats(request, nominal, { objects: (_info, max) => max })).toBe(seats);
});

it.each([
  ['POST', '/api/v1/nodes', 9, 0],
  ['POST', '/api/v1/nodes', 10, 5],
  ['PUT', '/api/v1/nodes/a', 11, 10],
  ['PATCH', '/api/v1/nodes/a', 100, 50],
  ['DELETE', '/api/v1/nodes/a', 100, 50],
  ['GET', '/api/v1/nodes/a', 100, 0],
  ['DELETE', '/version', 100, 0],
])('%s %s with %i watchers is charged %i ms more', (method, path, count, extraMs) => {
  const info = parseRequestInfo(method, path, '');
  expect(estimateWatchFanOutMs(info, { watchers: () => count })).toBe(extraMs);
});
