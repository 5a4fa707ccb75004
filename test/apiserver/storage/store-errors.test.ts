import { StoreError } from '../../../store/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';
import { tooLargeVersion } from '../../../apiserver/storage/cache/version-errors.ts';
import {
  NoQuorumError,
  isStoreFull,
  mapStoreErrors,
  toApiError,
  toWriteError,
} from '../../../apiserver/storage/store-errors.ts';

it.each([
  ['timeout', undefined, 504, undefined],
  ['timeout-leader-lost', undefined, 504, undefined],
  ['stopped', undefined, 503, undefined],
  ['stopped', 'no connection', 503, 1],
  ['too-many-requests', undefined, 429, 1],
])(
  'a write that fails with %s (cause: %s) asks for a retry only if it was not applied',
  async (code, cause, status, retryAfterSeconds) => {
    const fixture = await new RestFixture().open();
    onTestFinished(() => fixture.close());
    fixture.store.txn = () => Promise.reject(new StoreError(code, { cause }));
    const body = { metadata: { generateName: 'a' } };
    const error = await fixture.refusal('create', { resource: 'configmaps', body });
    expect([error.code, error.details?.retryAfterSeconds]).toEqual([status, retryAfterSeconds]);
  },
);

it.each([
  ['compacted', 410, 'Expired', undefined],
  ['request-too-large', 413, 'RequestEntityTooLarge', undefined],
  ['too-many-ops', 413, 'RequestEntityTooLarge', undefined],
  ['no-leader', 503, 'ServiceUnavailable', 1],
  ['leader-changed', 503, 'ServiceUnavailable', 1],
  ['not-leader', 503, 'ServiceUnavailable', 1],
  ['timeout', 504, 'Timeout', 1],
  ['too-many-requests', 429, 'TooManyRequests', 1],
  ['no-space', 500, '', undefined],
  ['future-revision', 500, 'InternalError', undefined],
])('a read that fails with %s gets %i %s', async (name, code, reason, retryAfterSeconds) => {
  const cause = new StoreError(name);
  const error = await mapStoreErrors(Promise.reject(cause)).catch((thrown) => thrown);
  expect([error.code, error.reason, error.details?.retryAfterSeconds]).toEqual([
    code,
    reason,
    retryAfterSeconds,
  ]);
  expect(error.message).toContain(code === 410 ? 'too old' : cause.message);
  for (const each of [error, toWriteError(cause)])
    expect(each.cause).toBe(code === 413 ? undefined : cause);
  for (const each of [error, cause]) expect(isStoreFull(each)).toBe(name === 'no-space');
  if (reason === 'InternalError')
    expect(error.details.causes).toEqual([{ message: cause.message }]);
});

it('a lasting loss of quorum is explained, and asks for no retry', () => {
  const cause = new StoreError('no-leader', { cause: new NoQuorumError('two members are down') });
  const error = toApiError(cause);
  expect(error).toMatchObject({
    code: 503,
    reason: 'ServiceUnavailable',
    message: 'two members are down',
    cause,
  });
  expect(error.details).toBeUndefined();
});

it("an error that is not the store's passes unchanged", () => {
  for (const error of [new TypeError('a bug'), tooLargeVersion(2, 1)])
    expect(toWriteError(error)).toBe(error);
});
