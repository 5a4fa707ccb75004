// Validates the ports of a Service, which must have unique names, numbers and node ports.
import {
  objectValidator,
  ifSet,
  ifNonEmpty,
  mustBeNonEmpty,
  type ObjectValidator,
  unique,
} from '../../validation/validators.js';
import { getObjects, getInt, getString } from '../../../apimachinery/field-accessors.js';
import {
  dnsLabel,
  portNumber,
  portNumberOrName,
  qualifiedName,
} from '../../validation/value-validators.js';
const portFields = objectValidator({
  port: portNumber,
  targetPort: portNumberOrName,
  appProtocol: ifSet(qualifiedName),
});

export const checkPorts: ObjectValidator = (spec, ctx) => {
  const ports = getObjects(spec, 'ports');
  const numbers = new Set<string>();
  const nodePorts = new Set<string>();
  const isClusterIp = getString(spec, 'type') === 'ClusterIP';
  const name = ports.length > 1 ? requiredPortName : optionalPortName;
  ctx.each('ports', ports, (item) => {
    ctx.check('name', item['name'], name);
    portFields(item, ctx);
    const protocol = getString(item, 'protocol');
    const nodePort = getInt(item, 'nodePort');
    if (nodePort !== 0) {
      if (isClusterIp) ctx.forbidden('nodePort', "may not be used when `type` is 'ClusterIP'");
      const key = `${protocol}/${nodePort}`;
      if (nodePorts.has(key)) ctx.duplicate('nodePort', nodePort);
      nodePorts.add(key);
    }
    const number = getInt(item, 'port');
    const key = `${protocol}/${number}`;
    if (numbers.has(key)) ctx.duplicate('', { port: number, protocol });
    numbers.add(key);
  });
};

/** The name is optional only if the Service has a single port. */
const requiredPortName = mustBeNonEmpty(dnsLabel, unique);
const optionalPortName = ifNonEmpty(dnsLabel, unique);
