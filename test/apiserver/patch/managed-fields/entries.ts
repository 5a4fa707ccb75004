// Builders of managedFields.

/** Returns the entry of a manager that owns the top-level field with its name. */
export const entry = (manager, changes = {}) => ({
  manager,
  operation: 'Update',
  apiVersion: 'v1',
  fieldsType: 'FieldsV1',
  fieldsV1: { [`f:${manager}`]: {} },
  ...changes,
});

export const managed = (managedFields, content = {}) => ({
  apiVersion: 'v1',
  kind: 'Thing',
  metadata: managedFields === undefined ? {} : { managedFields },
  ...content,
});
