// Tests table cells that combine several fields.
import { cellValueAt } from '../../../../apiserver/kinds/columns/duration.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { builtInResources } from '../../../../apiserver/kinds/built-in-resources.ts';
import { kinds } from '../../../support/objects/kinds.ts';

const resources = builtInResources(kinds);

function cellOf(plural: string, name: string, object: JsonObject): unknown {
  const columns = resources.find((resource) => resource.plural === plural)?.columns;
  return cellValueAt(columns?.find((column) => column.name === name)?.cell(object), 0);
}

describe('hosts of an Ingress', () => {
  it.each([
    [[], '*'],
    [[''], '*'],
    [['a', '', 'b', 'c'], 'a,b,c'],
    [['a', 'b', 'c', 'd', 'e'], 'a,b,c + 2 more...'],
    [['a', '', 'b', 'c', ''], 'a,b,c + 2 more...'],
  ])('%j are shown as %s', (hosts, text) => {
    const rules = hosts.map((host) => ({ host }));
    expect(cellOf('ingresses', 'Hosts', { spec: { rules } })).toBe(text);
  });
});

describe('the kernel of a Node', () => {
  it('includes the architecture', () => {
    const kernelVersion = '6.8.0';
    const kernel = (nodeInfo: JsonObject): unknown =>
      cellOf('nodes', 'Kernel-Version', { status: { nodeInfo } });
    expect(kernel({ kernelVersion, architecture: 'arm64' })).toBe('6.8.0 (arm64)');
    expect(kernel({ kernelVersion })).toBe('6.8.0');
    expect(kernel({})).toBe('<unknown>');
  });
});

describe('the status of a Job', () => {
  it('is SuccessCriteriaMet until the Job is Complete', () => {
    const status = (...types: string[]): unknown => {
      const conditions = types.map((type) => ({ type, status: 'True' }));
      return cellOf('jobs', 'Status', { status: { conditions } });
    };
    expect(status()).toBe('Running');
    expect(status('SuccessCriteriaMet')).toBe('SuccessCriteriaMet');
    expect(status('SuccessCriteriaMet', 'Complete')).toBe('Complete');
  });
});
