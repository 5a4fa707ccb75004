import {
  parentManagedFields,
  scaleManagedFields,
} from '../../../../apiserver/patch/managed-fields/scale-fields.ts';
import { deployment, Script } from '../script.ts';
import { entry } from './entries.ts';

const replicasPath = 'spec.replicas';
const parentEntries = (): ReturnType<typeof scaleManagedFields> =>
  new Script().create('a', deployment({ replicas: 1, paused: true })).live?.metadata.managedFields;

describe('ownership across /scale', () => {
  it('maps the owners of replicas to fields of the Scale', () => {
    expect(scaleManagedFields(parentEntries(), replicasPath)).toEqual([
      {
        manager: 'a',
        operation: 'Update',
        apiVersion: 'autoscaling/v1',
        time: '2026-01-01T00:00:01Z',
        fieldsType: 'FieldsV1',
        fieldsV1: { 'f:spec': { 'f:replicas': {} } },
      },
    ]);
    expect(scaleManagedFields(parentEntries(), 'spec.paused.not')).toBeUndefined();
  });

  it('transfers only replicas to the manager that scaled, without a timestamp', () => {
    const hpaEntry = {
      manager: 'hpa',
      operation: 'Apply' as const,
      apiVersion: 'autoscaling/v1',
      fieldsType: 'FieldsV1' as const,
      fieldsV1: { 'f:spec': { 'f:replicas': {} } },
      subresource: 'scale',
    };
    const scale = [{ ...hpaEntry, time: '2026-01-01T00:00:09Z' }];
    const merged = parentManagedFields(parentEntries(), scale, {
      replicasPath,
      apiVersion: 'apps/v1',
    });
    expect(merged).toEqual([
      { ...hpaEntry, apiVersion: 'apps/v1' },
      expect.objectContaining({ manager: 'a', fieldsV1: { 'f:spec': { 'f:paused': {} } } }),
    ]);
  });

  it("restores the parent's entries if the Scale is unchanged", () => {
    const parent = parentEntries();
    const scale = scaleManagedFields(parent, replicasPath);
    expect(parentManagedFields(parent, scale, { replicasPath, apiVersion: 'apps/v1' })).toEqual(
      parent,
    );
  });
});

it('a manager of other fields of the Scale owns nothing in the parent', () => {
  expect(
    parentManagedFields([], [entry('metadata')], { replicasPath: '.a', apiVersion: 'v1' }),
  ).toBeUndefined();
});
