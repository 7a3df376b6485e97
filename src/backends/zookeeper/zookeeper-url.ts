import { isIPv6 } from 'node:net';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { ParsedAddresses } from '../shared/backend.js';

const hostPortPattern = /^(\[[^\]]+\]|[^:/@\s]+):(\d{1,5})$/;
const highestPort = 65_535;

export function readHostPorts(text: string): ParsedAddresses {
  if (text.includes('@'))
    return { problem: 'lockbench cannot log in to ZooKeeper with a password. Remove the text before the @' };
  const endpoints: NodeEndpoint[] = [];
  for (const item of text.split(',')) {
    const [, place = '', digits = ''] = hostPortPattern.exec(item.trim()) ?? [];
    const host = place.replace(/^\[(.*)\]$/, '$1');
    const port = Number(digits);
    if (host === '' || port < 1 || port > highestPort || (place.startsWith('[') && !isIPv6(host)))
      return {
        problem: `${JSON.stringify(item.trim().split('?')[0])} is not a valid address; expected host:port,host:port,...`,
      };
    endpoints.push({ host, port, tls: false });
  }
  return { endpoints };
}
