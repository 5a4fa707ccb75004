// Checks that an entry explains kube-apiserver's bug, and not a fault of frontdesk beside it.
import { explainDifference, knownDifferencesIn } from './known-difference-matching.ts';
import { findDifferences } from './responses.ts';

const empty = { result: [], warnings: [], causes: [], text: [] };
const accepted = (...result) => ({ ...empty, verdict: ['accepted'], code: ['200'], result });
const rejected = (...text) => ({ ...empty, verdict: ['rejected'], code: ['422'], text });

function isKnown(request, values, real, ours, release = '1.36') {
  const [kind, verb] = request.split(' ');
  const changes = Object.entries(values).map(([path, value]) => ({
    steps: path.split('.').map((key) => ({ key })),
    value,
  }));
  const [difference] = findDifferences(real, ours);
  const testCase = { base: { kind }, verb, changes };
  return (
    explainDifference(knownDifferencesIn(release), testCase, real, ours, difference).length > 0
  );
}

it('a rejected node port is known only if it is out of range and the only error', () => {
  const error = 'spec.ports[0].nodePort: provided port is not in the valid range';
  const isKnownFor = (port, ...errors) =>
    isKnown('Service create', { 'spec.ports.0.nodePort': port }, accepted(), rejected(...errors));
  expect(isKnownFor(1, error)).toBe(true);
  expect(isKnownFor(30080, error)).toBe(false);
  expect(isKnownFor(1, error, 'spec.type: Required value')).toBe(false);
});

it('a higher generation is known only if the object did not change', () => {
  const isKnownIf = (isUnchanged) =>
    isKnown(
      'NetworkPolicy update',
      { 'spec.ingress': [] },
      { ...accepted('.metadata.generation=2'), isUnchanged },
      accepted('.metadata.generation=1'),
    );
  expect([isKnownIf(true), isKnownIf(false)]).toEqual([true, false]);
});

it('a bug is known only in the releases that have it', () => {
  const values = { 'status.conditions.0.type': 'Ready' };
  const real = accepted('.status.conditions.0.type="Ready"');
  const isKnownIn = (release) =>
    isKnown('ServiceCIDR create', values, real, accepted('.status={}'), release);
  expect(['1.35', '1.36'].map(isKnownIn)).toEqual([true, false]);
});

it('two bugs in one case are known, but not with a line that neither explains', () => {
  const values = { 'metadata.selfLink': 'web', 'metadata.deletionGracePeriodSeconds': 1 };
  const lines = ['.metadata.selfLink="web"', '.metadata.deletionGracePeriodSeconds=1'];
  expect(isKnown('Pod apply-new', values, accepted(...lines), accepted())).toBe(true);
  expect(isKnown('Pod apply-new', values, accepted(...lines, '.spec={}'), accepted())).toBe(false);
});

it('a Go struct is known only if frontdesk has the same error with another value', () => {
  const real = rejected('spec: Invalid value: {"Replicas":1}: field is immutable');
  const isKnownFor = (...errors) => isKnown('Job update', { spec: {} }, real, rejected(...errors));
  expect(isKnownFor('spec: Invalid value: {"replicas":1}: field is immutable')).toBe(true);
  expect(isKnownFor('spec: Invalid value: {"replicas":1}: must be positive')).toBe(false);
  expect(isKnownFor()).toBe(false);
});
