import { expect, test } from 'vitest';
import { readHostPorts } from './zookeeper-url.js';

test('reads a list of hosts and ports', () => {
  expect(readHostPorts('a:2181, [::1]:2182')).toEqual({
    endpoints: [
      { host: 'a', port: 2181, tls: false },
      { host: '::1', port: 2182, tls: false },
    ],
  });
});

test.each(['', 'a', 'a:0', 'a:70000', 'a:1,', '[a]:1', '::1:2181'])('refuses %s', (text) => {
  expect(readHostPorts(text)).toHaveProperty('problem', expect.stringMatching(/expected host:port/));
});

test('refuses a user name, because lockbench cannot log in to ZooKeeper', () => {
  expect(readHostPorts('user@a:1')).toHaveProperty('problem', expect.stringMatching(/cannot log in to ZooKeeper/));
});
