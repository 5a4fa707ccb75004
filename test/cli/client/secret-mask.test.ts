import { expect, it } from '@jest/globals';
import { ManifestError } from '../../../apiserver/apimachinery/manifest-reader.js';
import { maskError } from '../../../cli/client/secret-mask.js';

// These are messages of kube-apiserver 1.34. frontdesk's server leaves the values out itself.
it.each([
  ['.stringData.pin: expected string, got ', '&value.valueUnstructured{Value:987654321}'],
  ['.stringData: expected map, got ', '&{password:hunter2}'],
  ['.stringData: expected map, got ', '&{[map[password:hunter2]]}'],
])('maskError hides the value in "%s%s"', (problem, value) => {
  const message = (text: string) =>
    `a.yaml, document 1, line 4: error from server: failed to create typed patch object (default/db; /v1, Kind=Secret): ${problem}${text}; a hint`;
  expect(maskError(new ManifestError(message(value), { line: 4 }))).toMatchObject({
    message: message('***'),
    line: 4,
  });
});
