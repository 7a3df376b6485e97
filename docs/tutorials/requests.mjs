// Prints 20 s of made-up traffic as CSV. Small accounts ask 50 times per second, and one large account asks in bursts.
const startMs = Date.UTC(2026, 0, 1, 12);
const print = (ms, account, jobMs) => console.log(`${new Date(startMs + ms).toISOString()},${account},${jobMs}`);

console.log('time,key,duration_ms');
for (let ms = 0; ms < 20_000; ms += 20) print(ms, `account-${(ms / 20) % 97}`, 25);
for (let ms = 0; ms < 20_000; ms += 1000)
  for (let request = 0; request < 6; request += 1) print(ms + request, 'acme', 40);
