import {
  refreshLastApplied,
  fieldsOfLastApplied,
  lastAppliedAnnotation,
} from '../../../../apiserver/patch/managed-fields/last-applied.ts';
import { configMapType } from '../kubernetes-types.ts';

it.each([
  [0, true],
  [1, false],
])('refreshLastApplied at %i bytes above 256 KiB keeps the annotation: %s', (excess, isKept) => {
  const text = '{"metadata":{}}\n';
  const a = 'x'.repeat(256 * 1024 + excess - `a${lastAppliedAnnotation}${text}`.length);
  const annotations = { a, [lastAppliedAnnotation]: '{}' };
  refreshLastApplied({ metadata: { annotations } }, { metadata: {} });
  expect(annotations[lastAppliedAnnotation]).toBe(isKept ? text : undefined);
});

it.each([{}, { annotations: {} }])(
  'the metadata %j has no last-applied fields, and gets none',
  (metadata) => {
    const object = { apiVersion: 'v1', metadata: structuredClone(metadata) };
    refreshLastApplied(object, object);
    expect([object.metadata, fieldsOfLastApplied(configMapType, object)]).toEqual([metadata, {}]);
  },
);
