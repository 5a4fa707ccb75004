import {
  readMutatingPolicy,
  readValidatingPolicy,
} from '../../../../apiserver/admission/policies/policy.ts';

const many = (item) => Array(40).fill(item);
const expression = `'${'a'.repeat(2000)}'`;

it.each([
  ['validations', readValidatingPolicy, { expression }],
  ['auditAnnotations', readValidatingPolicy, { valueExpression: expression }],
  ['matchConditions', readValidatingPolicy, { expression }],
  ['mutations', readMutatingPolicy, { applyConfiguration: { expression } }],
])('the compilation of %s yields only if they are long', (field, read, item) => {
  const isOneStep = (items) => read({ metadata: {}, spec: { [field]: items } }).next().done;
  expect([isOneStep([{}]), isOneStep(many(item))]).toEqual([true, false]);
});
