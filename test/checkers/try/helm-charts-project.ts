// A project whose kustomization, in app/, has one entry of helmCharts.
import { runTry } from './run-try.ts';

export const kustomization = (entry: object, fields: object = {}) => ({
  'app/kustomization.yaml': {
    helmCharts: [{ name: 'web', releaseName: 'web', ...entry }],
    ...fields,
  },
});

export const install = (...flags: string[]) =>
  runTry('app', '--phases=install', '--chart-cache=../cache', ...flags);
