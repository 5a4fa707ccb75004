import { mentionsPath } from '../../../../checkers/test-controller/pod/sandbox.ts';

it.each([
  ['/tmp/build', true],
  ['--config=/tmp/build/a.yaml', true],
  ['/tmp/build2:/tmp/build:/usr/bin', true],
  ['cd "/tmp/build" && ./manager', true],
  ['/tmp/build2/manager', false],
  ['/tmp/build-old /tmp/build.log', false],
  ['/tmp', false],
])('%j keeps /tmp/build visible: %s', (text, expected) => {
  expect(mentionsPath(text, '/tmp/build')).toBe(expected);
});
