// Validates the ports of a Service, which must have unique names, numbers and node ports.
import {
  facts,
  given,
  optional,
  required,
  type Rule,
  unique,
} from '../../validation/validators.js';
import { children, integer, text } from '../../validation/field-accessors.js';
import { dnsLabel, port, portNumber, qualifiedName } from '../../validation/value-validators.js';
const portFields = facts({ port: portNumber, targetPort: port, appProtocol: given(qualifiedName) });

export const checkPorts: Rule = (spec, at) => {
  const ports = children(spec, 'ports');
  const numbers = new Set<string>();
  const nodePorts = new Set<string>();
  const isClusterIp = text(spec, 'type') === 'ClusterIP';
  const name = ports.length > 1 ? neededName : ownName;
  at.each('ports', ports, (item) => {
    at.check('name', item['name'], name);
    portFields(item, at);
    const protocol = text(item, 'protocol');
    const nodePort = integer(item, 'nodePort');
    if (nodePort !== 0) {
      if (isClusterIp) at.forbidden('nodePort', "may not be used when `type` is 'ClusterIP'");
      const key = `${protocol}/${nodePort}`;
      if (nodePorts.has(key)) at.duplicate('nodePort', nodePort);
      nodePorts.add(key);
    }
    const number = integer(item, 'port');
    const key = `${protocol}/${number}`;
    if (numbers.has(key)) at.duplicate('', { port: number, protocol });
    numbers.add(key);
  });
};

/** The name is optional only if the Service has a single port. */
const neededName = required(dnsLabel, unique);
const ownName = optional(dnsLabel, unique);
