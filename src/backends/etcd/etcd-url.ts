/**
 * Parses the option `--etcd`: the addresses of all nodes of one cluster, separated by commas. An address is host:port,
 * http://host:port or https://host:port.
 */
import { isIPv6 } from 'node:net';
import type { NodeEndpoint } from '../../servers/endpoint.js';

type Read = { readonly endpoints: readonly NodeEndpoint[] } | { readonly problem: string };

const defaultPort = 2379;
const highestPort = 65_535;
const form = /^(?:(https?):\/\/)?(\[[^\]]+\]|[a-z0-9_.-]+)(?::(\d+))?\/?$/i;

export function readEtcdNodes(text: string): Read {
  if (text.includes('@'))
    return {
      problem:
        'lockbench cannot log in to etcd with a password. Use a cluster without authentication, and remove the text before the @',
    };
  const endpoints: NodeEndpoint[] = [];
  for (const item of text.split(',').map((one) => one.trim())) {
    const [, scheme, name = '', portText] = form.exec(item) ?? [];
    const host = name.replace(/^\[(.*)\]$/, '$1');
    const port = Number(portText ?? defaultPort);
    const isHost = name.startsWith('[') ? isIPv6(host) : host !== '';
    if (!isHost || !(port >= 1 && port <= highestPort))
      return {
        problem: `${JSON.stringify(item.split('?')[0])} is not a valid address; expected host:port, http://host:port or https://host:port`,
      };
    endpoints.push({ host, port, tls: scheme?.toLowerCase() === 'https' });
  }
  return { endpoints };
}
