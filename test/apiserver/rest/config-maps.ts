// ConfigMap builders for the local client tests.

export const configMaps = { apiVersion: 'v1', kind: 'ConfigMap' };
export const map = (name: string, data: Record<string, string> = {}, labels = {}) => ({
  ...configMaps,
  metadata: { name, labels },
  data,
});
