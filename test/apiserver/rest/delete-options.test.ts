import { deleteOptions, toAdmissionDeleteOptions } from '../../../apiserver/rest/delete-options.ts';

const typeMeta = { kind: 'DeleteOptions', apiVersion: 'meta.k8s.io/v1' };
const read = (value, query) =>
  deleteOptions({ value, query: new URLSearchParams(query), body: new Uint8Array() });

describe('DeleteOptions', () => {
  it.each([
    {},
    { dryRun: ['All'] },
    { gracePeriodSeconds: 0 },
    { orphanDependents: false },
    { propagationPolicy: 'Orphan' },
  ])('%j reach admission from the body, or else from the query', async (options) => {
    for (const parsed of [
      await read(options, 'gracePeriodSeconds=9'),
      await read(undefined, options),
    ])
      expect(toAdmissionDeleteOptions(parsed)).toStrictEqual({ ...typeMeta, ...options });
  });

  it.each([{ uid: '1' }, { resourceVersion: '2' }])(
    'keep the precondition %j',
    async (preconditions) => {
      const parsed = await read({ ...typeMeta, preconditions, dryRun: null });
      expect(toAdmissionDeleteOptions(parsed)).toStrictEqual({ ...typeMeta, preconditions });
    },
  );

  it.each([
    [{ orphanDependents: true, propagationPolicy: 'Orphan' }, 422, 'cannot be both set'],
    [{ propagationPolicy: 'orphan' }, 422, 'propagationPolicy: Unsupported value'],
    [{ dryRun: ['All', 'true'] }, 422, 'dryRun: Unsupported value'],
    [{ kind: 'Pod' }, 400, 'Pod cannot be handled as a DeleteOptions'],
    [{ dryRun: ['All', 1] }, 400, 'DeleteOptions.dryRun'],
    [{ gracePeriodSeconds: 1.5 }, 400, 'of type int64'],
    [{ gracePeriodSeconds: 2n ** 63n }, 400, 'of type int64'],
    [{ orphanDependents: 'true' }, 400, 'of type bool'],
    [{ preconditions: { uid: 1 } }, 400, 'uid of type string'],
  ])('%p are rejected with %i', async (options, code, text) => {
    await expect(read(options)).rejects.toMatchObject({
      code,
      message: expect.stringContaining(text),
    });
  });
});

it.each([
  [{ preconditions: 1 }, 'DeleteOptions.preconditions of type object'],
  [{ dryRun: 1 }, 'DeleteOptions.dryRun of type array'],
  [{ propagationPolicy: 1 }, 'DeleteOptions.propagationPolicy of type string'],
  [{ preconditions: { resourceVersion: 1 } }, 'resourceVersion of type string'],
])('the error for %j names the field and its type', async (value, message) => {
  await expect(deleteOptions({ value, body: [] })).rejects.toThrow(message);
});

it('the audit log gets the options with the internal version', async () => {
  const auditRequestObject = jest.fn();
  const value = { gracePeriodSeconds: -5, kind: '', dryRun: null };
  expect((await deleteOptions({ value, body: [], auditRequestObject })).gracePeriodSeconds).toBe(1);
  expect(auditRequestObject.mock.calls).toEqual([
    [{ ...value, kind: 'DeleteOptions', apiVersion: 'meta.k8s.io/__internal' }],
  ]);
});
