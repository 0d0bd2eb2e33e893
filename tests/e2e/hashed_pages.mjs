// node hashed_pages.mjs CHROMIUM URL...: loads each page of apps/hashed again and again, until its input ends.
// It prints "ready" after the first pages, and at the end one line of JSON.
import { chromium } from '../../web/node_modules/playwright-core/index.mjs'

const [executablePath, ...urls] = process.argv.slice(2)
const browser = await chromium.launch({ executablePath, args: ['--disable-background-networking', '--disable-component-update', '--disable-sync'] })
const seen = { pages: 0, versions: new Set(), broken: [] }
let ends = false
process.stdin.on('end', () => { ends = true }).resume()

async function load(page, url) {
  try {
    const answer = await page.goto(url)
    const [version, script, margin] = await page.evaluate(() => [document.title, window.loaded, getComputedStyle(document.body).margin])
    seen.versions.add(version)
    if (!answer.ok() || script !== version || margin !== '7px') seen.broken.push(`${url}: ${answer.status()} ${version} ${script} ${margin}`)
  } catch (error) {
    seen.broken.push(`${url}: ${error.message}`)
  }
  seen.pages += 1
}

const pages = await Promise.all(urls.map(() => browser.newPage()))
await Promise.all(pages.map((page, at) => load(page, urls[at])))
console.log('ready')
await Promise.all(pages.map(async (page, at) => {
  while (!ends) await load(page, urls[at])
}))
await browser.close()
console.log(JSON.stringify({ ...seen, versions: seen.versions.size }))
