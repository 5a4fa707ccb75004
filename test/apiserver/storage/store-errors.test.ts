import { expect, it } from '@jest/globals';
import { StoreError } from '../../../store/index.js';
import { onTestFinished } from '../../support/cleanup.js';
import { RestFixture } from '../../support/rest-fixture.js';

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
