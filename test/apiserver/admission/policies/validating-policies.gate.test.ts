// The cases follow the API reference of ValidatingAdmissionPolicy and of its binding.
import { readValidatingPolicy } from '../../../../apiserver/admission/policies/policy.ts';
import { validatingPolicies } from '../../../../apiserver/admission/policies/validating-policies.ts';
import { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import { runAdmission } from '../plugins/admit.ts';
import {
  failingConversion,
  matchEverything,
  matchSecondVersion,
  policyDepsOf,
} from './policy-deps.ts';
import { userOf } from '../../auth/attributes.ts';

const run = (spec, { binding, deps, line = 'CREATE configmaps', ...fields } = {}) =>
  runAdmission(validatingPolicies(policyDepsOf(readValidatingPolicy, spec, binding, deps)), line, {
    object: { kind: 'ConfigMap', text: 'x'.repeat(5120) },
    ...fields,
  });
const expressionsOf = (...expressions) => expressions.map((expression) => ({ expression }));
const never = { validations: expressionsOf('false') };
const denied = "ValidatingAdmissionPolicy 'p' with binding 'b' denied request: ";
const warned = "Validation failed for ValidatingAdmissionPolicy 'p' with binding 'b': ";
const lenient = { validationActions: ['Warn', 'Audit'] };
const broken = 'object.a == 1';
const brokenError = `expression '${broken}' resulted in error: no such key: a`;
const failureKey = 'validation.policy.admission.k8s.io/validation_failure';

describe('a failed validation', () => {
  it.each([
    [undefined, 422],
    ['Unauthorized', 401],
    ['Forbidden', 403],
    ['RequestEntityTooLarge', 413],
  ])('with the reason %s gives %i, even under Ignore', async (reason, code) => {
    const { error, warnings, audit } = await run({
      failurePolicy: 'Ignore',
      validations: [{ expression: ' false ', reason }],
    });
    const causes = [{ message: `${denied}failed expression: false` }];
    expect(error).toMatchObject({
      code,
      reason: reason ?? 'Invalid',
      details: { name: 'a', causes },
    });
    expect([warnings, audit]).toEqual([[], {}]);
  });

  it.each([
    ["' in ' + request.namespace + ' '", 'in shop'],
    ["'a\\rb'", 'a\rb'],
    ...["' '", "'a\\nb'", 'string(object.a)', 'invalid(', "object.text + 'x'"].map((expression) => [
      expression,
      'static',
    ]),
    ['string(object.text)', 'x'.repeat(5120)],
  ])(
    'uses the messageExpression %s only if it gives one line of up to 5 KiB',
    async (messageExpression, message) => {
      expect(
        (
          await run({
            validations: [{ expression: 'false', message: ' static ', messageExpression }],
          })
        ).verdict,
      ).toBe(denied + message);
    },
  );

  it('is warned about and audited with its index', async () => {
    const { verdict, warnings, audit } = await run(
      { validations: expressionsOf('true', 'false', broken) },
      { binding: lenient },
    );
    const messages = ['failed expression: false', brokenError];
    expect([verdict, warnings]).toEqual(['admitted', messages.map((message) => warned + message)]);
    expect(JSON.parse(audit[failureKey])).toEqual(
      messages.map((message, index) => ({
        message,
        policy: 'p',
        binding: 'b',
        expressionIndex: index + 1,
        ...lenient,
      })),
    );
  });
});

describe('an error', () => {
  const variableOf = (expression) => ({
    variables: [{ name: 'v', expression }],
    validations: expressionsOf('variables.v == true'),
  });

  it.each([
    [{ validations: expressionsOf(broken) }, denied + brokenError],
    [{ validations: expressionsOf('invalid(') }, 'compilation failed'],
    [{ ...never, matchConditions: expressionsOf(broken, 'true', broken) }, denied + brokenError],
    [
      { ...never, matchConditions: expressionsOf('params == null') },
      "undeclared reference to 'params'",
    ],
    [{ validations: expressionsOf('params == null') }, "undeclared reference to 'params'"],
    [variableOf(broken), 'composited variable "v" fails to evaluate: no such key: a'],
    [variableOf('invalid('), 'composited variable "v" fails to compile'],
  ])('in %j follows the failurePolicy', async (spec, message) => {
    expect((await run(spec)).error).toMatchObject({
      reason: 'Invalid',
      message: expect.stringContaining(message),
    });
    expect((await run({ ...spec, failurePolicy: 'Ignore' })).verdict).toBe('admitted');
  });

  const paramsOf = (kind) => ({ paramKind: { apiVersion: 'v1', kind } });
  const misconfigured = `${denied}failed to configure binding: `;

  it.each([
    [
      "ValidatingAdmissionPolicy 'p' denied request: failed to configure policy: failed to find resource referenced by paramKind: '/v1, Kind=A'",
      paramsOf('A'),
      {},
    ],
    [
      `${misconfigured}paramRef.namespace must not be provided for a cluster-scoped \`paramKind\``,
      paramsOf('Node'),
      { paramRef: { namespace: 'shop' } },
    ],
    [
      `${misconfigured}cannot use namespaced paramRef in policy binding that matches cluster-scoped resources`,
      paramsOf('Secret'),
      { paramRef: {}, namespace: undefined },
    ],
    [
      `${misconfigured}no params found for policy binding with \`Deny\` parameterNotFoundAction`,
      paramsOf('Node'),
      { paramRef: { name: 'a' }, namespace: undefined },
    ],
    [
      `${misconfigured}failed to convert object version: down`,
      { matchConstraints: matchSecondVersion },
      { deps: failingConversion(new ApiError(500, '', 'down')) },
    ],
    [
      `${denied}expression 'string(object.a)' resulted in error: no such key: a`,
      { auditAnnotations: [{ valueExpression: 'string(object.a)' }] },
      {},
    ],
  ])(
    'denies whatever the validationActions, unless it is ignored: %s',
    async (verdict, spec, { paramRef, ...fields }) => {
      const options = { ...fields, binding: { ...lenient, paramRef } };
      expect(await run(spec, options)).toEqual({
        verdict,
        error: expect.objectContaining({ reason: 'Invalid' }),
        warnings: [],
        audit: {},
      });
      expect((await run({ ...spec, failurePolicy: 'Ignore' }, options)).verdict).toBe('admitted');
    },
  );

  it('of the server or of an aborted request is never ignored', async () => {
    const spec = { matchConstraints: matchSecondVersion, failurePolicy: 'Ignore' };
    await expect(run(spec, { deps: failingConversion(new Error('bug')) })).rejects.toThrow('bug');
    await expect(run(spec, { signal: AbortSignal.abort(new Error('gone')) })).rejects.toThrow(
      'gone',
    );
  });
});

describe('the cost', () => {
  // CEL charges a search with a hundredth of the product of both lengths.
  const search = 'object.text.contains(object.text)';
  const textOf = (cost) => ({ text: 'x'.repeat(Math.sqrt(cost) * 10) });
  const throughVariables = (count) => {
    const names = Array.from({ length: count }, (_, index) => `v${index}`);
    return {
      variables: names.map((name) => ({ name, expression: search })),
      validations: expressionsOf(...names.map((name) => `variables.${name}`)),
    };
  };
  const directly = (count) => ({ validations: expressionsOf(...Array(count).fill(search)) });

  it.each([directly, throughVariables])(
    'is limited for one expression and for all, %p',
    async (specOf) => {
      const object = textOf(900_000);
      const message =
        'validation failed due to running out of cost budget, no further validation rules will be run';
      expect((await run(specOf(1), { object: textOf(1_100_000) })).verdict).toContain(
        'operation cancelled: actual cost limit exceeded',
      );
      expect((await run(specOf(11), { object })).verdict).toBe('admitted');
      expect(await run(specOf(12), { object })).toMatchObject({
        verdict: denied + message,
        error: { reason: 'Invalid' },
      });
      expect((await run(specOf(13), { object, binding: lenient })).warnings).toEqual([
        warned + message,
      ]);
      expect((await run({ ...specOf(12), failurePolicy: 'Ignore' }, { object })).verdict).toBe(
        'admitted',
      );
    },
  );

  // The verdicts are those of kube-apiserver 1.34.
  const conditionsOf = (count, ...first) => ({
    matchConditions: [...expressionsOf(...first), ...directly(count).validations],
  });
  const failsFirst = { validations: [...never.validations, ...directly(12).validations] };

  it.each([
    ['two match conditions', conditionsOf(2), 'admitted'],
    ['three match conditions', conditionsOf(3), 'out of cost budget'],
    ['match conditions after a false one', conditionsOf(3, 'false'), 'out of cost budget'],
    [
      'ignored match conditions',
      { ...conditionsOf(3), ...never, failurePolicy: 'Ignore' },
      'admitted',
    ],
    [
      'one long match condition',
      conditionsOf(0, `${search} && ${search}`),
      'actual cost limit exceeded',
    ],
    ['validations after a failure', failsFirst, 'out of cost budget'],
    ['ignored validations after a failure', { ...failsFirst, failurePolicy: 'Ignore' }, 'admitted'],
    [
      'an annotation after eleven validations',
      { ...directly(11), auditAnnotations: [{ valueExpression: `string(${search})` }] },
      'admitted',
    ],
  ])('of %s is charged to the right budget', async (_, spec, expected) => {
    expect((await run(spec, { object: textOf(900_000) })).verdict).toContain(expected);
  });

  it('of a canceled expression counts', async () => {
    expect((await run(directly(11), { object: textOf(1_100_000) })).verdict).toContain(
      'out of cost budget',
    );
  });

  it('for one param does not hide a failure for the next', async () => {
    const validations = expressionsOf(
      ...Array(12).fill(`params.metadata.name == 'a' && ${search}`),
    );
    const spec = {
      paramKind: { apiVersion: 'v1', kind: 'Secret' },
      failurePolicy: 'Ignore',
      validations,
    };
    expect(
      (await run(spec, { object: textOf(900_000), binding: { paramRef: { selector: {} } } }))
        .verdict,
    ).toContain('failed expression');
  });

  it('of a variable counts once', async () => {
    const spec = {
      ...throughVariables(1),
      validations: expressionsOf(...Array(12).fill('variables.v0')),
    };
    expect((await run(spec, { object: textOf(900_000) })).verdict).toBe('admitted');
  });
});

const gold = { matchLabels: { tier: 'gold' } };

it.each([
  ['Secret', undefined, ['null']],
  ['Secret', { name: 'b' }, ['b']],
  ['Secret', { selector: {} }, ['a', 'b']],
  ['Secret', { selector: gold }, ['a']],
  ['Secret', { selector: gold, namespace: 'blog' }, ['c']],
  ['Secret', { name: 'c', parameterNotFoundAction: 'Allow' }, []],
  ['Namespace', { name: 'shop' }, ['shop']],
  ['Namespace', { selector: gold }, ['shop']],
])('a paramRef to a %s with %j selects %j', async (kind, paramRef, names) => {
  const validations = [
    {
      expression: 'false',
      messageExpression: "params == null ? 'null' : string(params.metadata.name)",
    },
  ];
  const spec = {
    paramKind: { apiVersion: 'v1', kind },
    matchConditions: expressionsOf('params == params'),
    validations,
  };
  expect(await run(spec, { binding: { ...lenient, paramRef } })).toMatchObject({
    verdict: 'admitted',
    warnings: names.map((name) => warned + name),
  });
});

it.each([
  [{ binding: { matchResources: { namespaceSelector: gold } } }, true],
  [{ binding: { matchResources: { resourceRules: [matchEverything] }, paramRef: {} } }, true],
  [{ binding: { matchResources: { objectSelector: gold } } }, false],
  [{ binding: { matchResources: matchSecondVersion } }, false],
  [
    {
      binding: { matchResources: { namespaceSelector: gold } },
      deps: { namespace: () => undefined },
    },
    false,
  ],
  ...['validating', 'mutating'].flatMap((type) =>
    ['policies', 'policybindings'].map((suffix) => [
      { line: `DELETE ${type}admission${suffix}.admissionregistration.k8s.io` },
      false,
    ]),
  ),
  [{ line: 'DELETE validatingadmissionpolicies.example.com' }, true],
])('a policy applies with %j: %s', async (options, applies) => {
  expect((await run(never, options)).verdict).toBe(
    applies ? `${denied}failed expression: false` : 'admitted',
  );
});

it('a false match condition outweighs one that fails', async () => {
  expect((await run({ ...never, matchConditions: expressionsOf(broken, 'false') })).verdict).toBe(
    'admitted',
  );
});

it('audit annotations are trimmed, and left out if they are empty or the request is not audited', async () => {
  const auditAnnotations = ["' a '", "' '", 'null'].map((valueExpression, index) => ({
    key: `k${index}`,
    valueExpression,
  }));
  expect((await run({ auditAnnotations })).audit).toEqual({ 'p/k0': 'a' });
  expect(
    (await run({ auditAnnotations, ...never }, { binding: lenient, annotate: undefined })).verdict,
  ).toBe('admitted');
});

it.each([
  ["namespaceObject.metadata.name == 'shop' && oldObject == null", {}],
  ['namespaceObject == null', { namespace: undefined }],
])('an expression sees that %s', async (expression, options) => {
  expect(
    (
      await run(
        { variables: [{ name: 'v', expression: '1' }], validations: [{ expression }] },
        options,
      )
    ).verdict,
  ).toBe('admitted');
});

it('match conditions see the requested version, and validations the matched one', async () => {
  const spec = {
    matchConstraints: matchSecondVersion,
    matchConditions: expressionsOf(
      "request.resource.version == 'v1' && request.options.kind == 'CreateOptions'",
    ),
    validations: [
      {
        expression: 'false',
        messageExpression: "request.resource.version + ' ' + object.apiVersion",
      },
    ],
  };
  const deps = { equivalents: (resource) => [{ ...resource, version: 'v2' }] };
  expect((await run(spec, { deps, options: () => ({ kind: 'CreateOptions' }) })).verdict).toBe(
    `${denied}v2 v2`,
  );
});

describe('the authorizer variable', () => {
  const pods = {
    group: '',
    version: '*',
    plural: 'pods',
    subresource: '',
    namespace: '',
    name: '',
  };
  const robot = userOf('system:serviceaccount:shop:robot', [
    'system:serviceaccounts',
    'system:serviceaccounts:shop',
  ]);

  it.each([
    ["path('/a')", { path: '/a' }],
    ["group('').resource('pods')", { resource: pods }],
    [
      'requestResource',
      { resource: { ...pods, plural: 'configmaps', namespace: 'shop', name: 'a' } },
    ],
    ["serviceAccount('shop', 'robot').path('/a')", { path: '/a', user: robot }],
  ])('asks a webhook once for %s', async (target, attributes) => {
    const authorize = jest.fn(async () => ({ allowed: true, reason: 'why' }));
    const check = `authorizer.${target}.check('list')`;
    const validations = expressionsOf(
      `${check}.allowed() && !${check}.errored()`,
      `${check}.reason() == 'why'`,
    );
    expect((await run({ validations }, { deps: { authorizer: { authorize } } })).verdict).toBe(
      'admitted',
    );
    expect(authorize.mock.calls).toEqual([
      [{ user: userOf('anna'), fairnessKey: 'anna', verb: 'list', path: '', ...attributes }],
    ]);
  });

  it('reports the error of an authorizer', async () => {
    const authorize = () => ({ allowed: false, reason: '', error: 'down' });
    const check = "authorizer.path('/a').check('get')";
    const validations = expressionsOf(`${check}.errored() && ${check}.error() == 'down'`);
    expect((await run({ validations }, { deps: { authorizer: { authorize } } })).verdict).toBe(
      'admitted',
    );
  });
});
