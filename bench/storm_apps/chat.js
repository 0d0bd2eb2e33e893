// A Node app with pages, assets, long polls and web sockets on one event loop.
// A page blocks that loop for 50 ms, as rendering does, but uses no CPU.
// /search only waits for a third party, for 200 ms. After /slow-down that takes 1.5 s, and after /hang 10 s.
// /streamed sends its headers at once, and then waits for one of 4 connections of a pool, for 200 ms.
// /poll is a long poll, and a page for a request with the header X-Page.
const crypto = require('crypto');
const fs = require('fs');
const http = require('http');

const PAGE_MS = 50;
const QUERY_MS = 200;
const POLL_MS = 10000;
const WEB_SOCKET_GUID = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';  // RFC 6455
const assets = new Map(fs.readdirSync('/app/public/static').map(
    name => [`/static/${name}`, fs.readFileSync(`/app/public/static/${name}`)]));
const poolFreeAt = [0, 0, 0, 0];
let listeners = 0;
let searchMs = 200;

function queryPool(done) {
  const begins = Math.max(performance.now(), poolFreeAt.shift());
  poolFreeAt.push(begins + QUERY_MS);
  setTimeout(done, begins + QUERY_MS - performance.now());
}

function countUntilClosed(stream) {
  listeners++;
  stream.on('close', () => listeners--);
}

const server = http.createServer((request, response) => {
  if (assets.has(request.url)) return response.end(assets.get(request.url));
  if (request.url === '/health') return response.end('ok');
  if (request.url === '/listeners') return response.end(String(listeners));
  if (request.url === '/slow-down') return response.end(String(searchMs = 1500));
  if (request.url === '/hang') return response.end(String(searchMs = 10000));
  if (request.url === '/search') return setTimeout(() => response.end('Chat room'), searchMs);
  if (request.url === '/streamed') {
    response.write('<html>');
    return queryPool(() => response.end('Chat room</html>'));
  }
  if (request.url === '/poll' && !request.headers['x-page']) {
    countUntilClosed(response);
    const timer = setTimeout(() => response.end('No news'), POLL_MS);
    return response.on('close', () => clearTimeout(timer));
  }
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PAGE_MS);
  response.setHeader('Content-Type', 'text/html');
  response.end(`<html>${'<p>A message.</p>'.repeat(400)}Chat room</html>`);
});

server.on('upgrade', (request, socket) => {
  const accept = crypto.createHash('sha1').update(request.headers['sec-websocket-key'] + WEB_SOCKET_GUID).digest('base64');
  const greeting = Buffer.from('No news');
  countUntilClosed(socket);
  socket.on('error', () => socket.destroy()).on('end', () => socket.destroy()).resume();
  socket.write('HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n' +
               `Sec-WebSocket-Accept: ${accept}\r\n\r\n`);
  socket.write(Buffer.concat([Buffer.from([0x81, greeting.length]), greeting]));
});

server.listen(80);
