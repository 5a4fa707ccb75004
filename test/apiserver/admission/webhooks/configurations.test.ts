// The effect of each field of a webhook, from "Dynamic Admission Control" in the Kubernetes
// documentation. dispatcher.gate.test.ts calls webhooks over a connection.
import { readWebhooks } from '../../../../apiserver/admission/webhooks/configurations.ts';
import {
  mutatingWebhooks,
  validatingWebhooks,
} from '../../../../apiserver/admission/webhooks/dispatcher.ts';
import { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import { queueFullError } from '../../../../apiserver/webhook-client/queue-full.ts';
import { runToCompletion } from '../../../../runtime/scheduler/incremental.ts';
import { runAdmission } from '../plugins/admit.ts';
import { failingConversion, matchEverything, matchSecondVersion } from '../policies/policy-deps.ts';

const patchOf = (...operations) => ({
  patchType: 'JSONPatch',
  patch: btoa(JSON.stringify(operations)),
});
const set = (path, value) => patchOf({ op: 'add', path, value });

/** Each webhook is named by its index, and answers with its `response`, which may be an error. */
async function run(createPlugin, hooks, { deps, line = 'UPDATE configmaps', ...fields } = {}) {
  const calls = [];
  const webhooks = hooks.map((hook, index) => ({
    name: `${index}`,
    clientConfig: { url: `https://127.0.0.1/${index}` },
    rules: [matchEverything],
    sideEffects: 'None',
    ...hook,
  }));
  async function call({ url }, body, timeoutMs) {
    const { name, response } = webhooks[new URL(url).pathname.slice(1)];
    const review = JSON.parse(body);
    calls.push({ name, timeoutMs, ...review });
    if (response instanceof Error) throw response;
    return { ...review, response: { uid: review.request.uid, allowed: true, ...response } };
  }
  const configurations = [runToCompletion(readWebhooks({ webhooks }))];
  const cache = { all: () => configurations };
  const plugin = createPlugin({
    mutating: cache,
    validating: cache,
    client: { call },
    services: {},
    equivalents: () => [],
    newUid: () => '1',
    pruneAndDefault: (_, { unknown: _pruned, ...object }) => ({ metadata: {}, ...object }),
    ...deps,
  });
  return {
    calls,
    ...(await runAdmission(plugin, line, { object: { kind: 'ConfigMap', data: 'a' }, ...fields })),
  };
}

describe.each([
  ['a mutating', mutatingWebhooks],
  ['a validating', validatingWebhooks],
])('%s webhook', (_, plugin) => {
  it.each([
    [{}, 'v1', 10_000],
    [{ timeoutSeconds: 3, admissionReviewVersions: ['v2', 'v1beta1', 'v1'] }, 'v1beta1', 3000],
    [{ admissionReviewVersions: ['v1', 'v1beta1'] }, 'v1', 10_000],
  ])('with %j sends %s and waits for %i ms', async (hook, version, timeoutMs) => {
    const response = { warnings: ['old'], auditAnnotations: { a: 'b' } };
    const timeWebhooks = jest.fn();
    expect(await run(plugin, [{ ...hook, response }], { timeWebhooks })).toMatchObject({
      calls: [{ apiVersion: `admission.k8s.io/${version}`, timeoutMs }],
      warnings: ['old'],
      audit: { '0/a': 'b' },
      request: { hasCalledWebhook: true },
    });
    expect(timeWebhooks).toHaveBeenCalledTimes(1);
    expect((await run(plugin, [{ response }], { annotate: undefined })).verdict).toBe('admitted');
  });

  const ignored = { failurePolicy: 'Ignore' };
  const refusing = (expression) => ({
    matchConditions: [{ expression }],
    response: { allowed: false },
  });
  const converted = { ...ignored, rules: matchSecondVersion.resourceRules };

  it.each([
    [{ sideEffects: 'None' }, { isDryRun: true }, 'admitted'],
    [{ sideEffects: 'NoneOnDryRun' }, { isDryRun: true }, 'admitted'],
    [{ sideEffects: 'Some' }, {}, 'admitted'],
    [
      { sideEffects: 'Some', ...ignored },
      { isDryRun: true },
      'admission webhook "0" does not support dry run',
    ],
    [
      { response: new Error('down') },
      {},
      'Internal error occurred: failed calling webhook "0": failed to call webhook: down',
    ],
    [{ response: new Error('down'), ...ignored }, {}, 'admitted'],
    [{ response: queueFullError(), ...ignored }, {}, queueFullError().message],
    [refusing('true'), {}, 'admission webhook "0" denied the request without explanation'],
    [refusing('false'), {}, 'admitted'],
    [
      converted,
      { deps: failingConversion(new ApiError(500, '', 'down')) },
      'Internal error occurred: down',
    ],
    [converted, { deps: failingConversion(queueFullError()) }, queueFullError().message],
  ])('gives the verdict that its settings require, case %#', async (hook, options, verdict) => {
    expect((await run(plugin, [hook, {}], options)).verdict).toBe(verdict);
  });

  it('warns that a simulated webhook was skipped', async () => {
    const warn = jest.fn();
    expect(await run(plugin, [{}], { warn, deps: { services: { skipsAll: true } } })).toMatchObject(
      { verdict: 'admitted', calls: [] },
    );
    expect(warn.mock.calls).toEqual([[expect.stringContaining('"0" was skipped'), 'simulation']]);
  });

  it('does not wait for a configuration without webhooks', async () => {
    const timeWebhooks = jest.fn();
    await run(plugin, [], { timeWebhooks });
    expect(timeWebhooks).not.toHaveBeenCalled();
  });

  it('sends the options of a connection without metadata', async () => {
    const { calls } = await run(plugin, [{}], { line: 'CONNECT pods/exec', object: { tty: true } });
    expect(calls[0].request.object).toEqual({ tty: true });
  });
});

it.each([
  ['changes a field', set('/data', 'b'), 'UPDATE configmaps', '010'],
  ['adds a field', set('/immutable', true), 'UPDATE configmaps', '010'],
  ['removes a default', patchOf({ op: 'remove', path: '/metadata' }), 'UPDATE configmaps', '010'],
  ['adds an unknown field', set('/unknown', 1), 'UPDATE configmaps', '01'],
  ['rounds the time in managedFields', set('/data', 'a'), 'CREATE configmaps', '010'],
  ['changes no option', set('/data', 'a'), 'CONNECT pods/exec', '01'],
  ['sends an empty patch', patchOf(), 'CREATE configmaps', '01'],
  ['fails', new Error('down'), 'CREATE configmaps', '01'],
])(
  'the first webhook is reinvoked as needed if the second %s',
  async (_, response, line, order) => {
    const hook = { reinvocationPolicy: 'IfNeeded', failurePolicy: 'Ignore' };
    const { calls } = await run(mutatingWebhooks, [hook, { ...hook, response }], { line });
    expect(calls.map(({ name }) => name).join('')).toBe(order);
  },
);

it.each([
  ['UPDATE pods', set('/list/0/unknown', 1), '01'],
  ['UPDATE pods', patchOf({ op: 'remove', path: '/list/1/a' }), '010'],
  ['UPDATE pods', set('/list', null), '010'],

  ['UPDATE pods/resize', set('/unknown', 1), '010'],
])(
  'for %s, a patch that decoding undoes can reinvoke a webhook, case %#',
  async (line, response, order) => {
    const pruneAndDefault = () => ({ kind: 'Pod', metadata: {}, list: [{}, { a: 1 }] });
    const { calls } = await run(
      mutatingWebhooks,
      [{ reinvocationPolicy: 'IfNeeded' }, { response }],
      { line, object: pruneAndDefault(), deps: { pruneAndDefault } },
    );
    expect(calls.map(({ name }) => name).join('')).toBe(order);
  },
);
