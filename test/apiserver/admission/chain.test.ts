import { AdmissionChain, displayName } from '../../../apiserver/admission/chain.ts';
import { requireInput } from '../../../apiserver/admission/inputs.ts';
import { requestOf, runAdmission } from './plugins/admit.ts';

const managed = {
  manager: 'a',
  operation: 'Update',
  apiVersion: 'v1',
  fieldsType: 'FieldsV1',
  fieldsV1: { 'f:data': {} },
};

describe('AdmissionChain', () => {
  it('drops the empty labels that the last mutation leaves', async () => {
    function mutate({ object }, reinvocation) {
      object.metadata.labels = {};
      reinvocation.recordMutation();
    }
    const request = requestOf('CREATE widgets.example.com', { object: {} });
    await new AdmissionChain([{ mutate }]).mutate(request);
    expect(request.object).toEqual({ metadata: {} });
  });

  it('stays synchronous while its plugins do, and traces the phases of a request with an ID', () => {
    const steps = [];
    const plugins = [
      { validate: () => void steps.push('validate') },
      { mutate: () => void steps.push('mutate') },
    ];
    const chain = new AdmissionChain(plugins, {
      mark: (mark, { id }) => steps.push(`${mark} ${id}`),
    });
    for (const id of ['7', undefined]) {
      const request = requestOf('CREATE pods', { id });
      expect([chain.mutate(request), chain.validate(request)]).toEqual([undefined, undefined]);
    }
    expect(steps).toEqual([
      'defaulted 7',
      'mutate',
      'mutated 7',
      'validate',
      'validated 7',
      'mutate',
      'validate',
    ]);
  });

  it.each([
    [true, ['notified 1', 'started', 'ended']],
    [undefined, []],
  ])(
    'for a plugin with callsExternalService %s, reports the wait as %j',
    async (callsExternalService, expected) => {
      const events = [];
      const chain = new AdmissionChain([
        { callsExternalService, validate: () => Promise.reject(new Error('denied')) },
      ]);
      chain.onExternalCall = () => events.push(`notified ${chain.pendingExternalCalls}`);
      function timeWebhooks() {
        events.push('started');
        return () => events.push('ended');
      }
      await expect(chain.validate(requestOf('CREATE pods', { timeWebhooks }))).rejects.toThrow(
        'denied',
      );
      expect([events, chain.pendingExternalCalls]).toEqual([expected, 0]);
    },
  );

  it('keeps only the inputs of the second pass', async () => {
    let pass = 0;
    function mutate({ preconditions }, reinvocation) {
      preconditions.push(requireInput({ key: `pass ${++pass}` }));
      reinvocation.recordMutation();
    }
    const preconditions = [requireInput({ key: 'earlier' })];
    expect(
      (await runAdmission({ mutate }, 'CREATE pods', { preconditions, id: '7' })).inputs,
    ).toEqual(['earlier', 'pass 2']);
  });

  it('after a webhook call, renews its inputs with the built-in plugins alone, and keeps the object', async () => {
    const calls = [];
    const step =
      (name) =>
      ({ preconditions, object, warn }) => {
        calls.push(name);
        warn(name);
        if (name === 'mutate') object.count++;
        preconditions.push(requireInput({ key: `${name} ${object.count}` }), {
          conditions: [{ key: 'quota' }],
        });
      };
    const external = {
      mutate: () => void calls.push('external'),
      validate: () => void calls.push('external'),
    };
    const plugins = [
      { mutate: step('mutate') },
      { validate: step('validate') },
      { ...external, callsExternalService: true },
      { ...external, evaluatesPolicies: true },
    ];
    const aborter = new AbortController();
    const { request, inputs, warnings } = await runAdmission(plugins, 'CREATE pods', {
      object: { count: 0 },
      hasCalledWebhook: true,
      signal: aborter.signal,
    });
    expect(inputs).toEqual(['mutate 1', 'validate 1', 'quota', 'quota']);
    calls.length = warnings.length = 0;
    const [{ renew }] = request.preconditions;
    expect(await renew()).toMatchObject({
      conditions: [{ key: 'mutate 2' }, { key: 'validate 1' }],
      extraOps: [],
    });
    expect([calls, warnings, request.object.count]).toEqual([['mutate', 'validate'], [], 1]);
    aborter.abort(new Error('gone'));
    await expect(renew()).rejects.toThrow('gone');
  });

  it.each([
    ['no webhook was called', false, requireInput({})],
    ['there is no input', true, { conditions: [] }],
  ])('leaves the preconditions alone if %s', async (_, hasCalledWebhook, precondition) => {
    const { request } = await runAdmission([], 'CREATE pods', {
      hasCalledWebhook,
      preconditions: [precondition],
    });
    expect(request.preconditions).toEqual([precondition]);
  });

  it.each([
    ['drops invalid ones', undefined, [{}], undefined, 1],
    ['restores the earlier ones', [managed], [{}], [managed], 1],
    ['ignores unchanged ones', [{}], [{}], [{}], 0],
    [
      'keeps valid ones in order',
      undefined,
      [{ ...managed, manager: 'b' }, managed],
      [{ ...managed, manager: 'b' }, managed],
      0,
    ],
    [
      'drops unknown keys',
      undefined,
      [managed, { ...managed, manager: 'b', fieldsV1: { 'f:data': {}, 'x:a': '1' } }],
      [managed, { ...managed, manager: 'b' }],
      0,
    ],
  ])('after a mutation of managedFields, %s', async (_, before, after, expected, warningCount) => {
    const mutate = ({ object }) => void (object.metadata.managedFields = after);
    const { object, warnings } = await runAdmission({ mutate }, 'CREATE pods', {
      object: { metadata: { managedFields: before } },
    });
    expect(object.metadata).toStrictEqual(expected ? { managedFields: expected } : {});
    expect(warnings).toHaveLength(warningCount);
  });
});

it.each([
  ['a', { name: 'b' }, 'a'],
  ['', { name: 'b', generateName: 'c-' }, 'b'],
  ['', { generateName: 'c-' }, 'c-'],
  ['', {}, 'Unknown'],
  ['', undefined, 'Unknown'],
])('displayName of a request for %j with the metadata %j is %s', (name, metadata, expected) => {
  expect(displayName({ name, object: metadata && { metadata } })).toBe(expected);
});
