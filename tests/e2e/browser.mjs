// What the scripts that drive the web page share.
import assert from 'node:assert/strict'
import { createInterface } from 'node:readline'
import { chromium } from '../../web/node_modules/playwright-core/index.mjs'

export const WIDE = { width: 1280, height: 800 }
const TABS_MAX = 150

let answers

// Prints the word for what should happen to the cluster next. Returns the line with which the test answers when it has.
export async function cluster(step) {
  answers ??= createInterface({ input: process.stdin })[Symbol.asyncIterator]()
  console.log(step)
  return (await answers.next()).value
}

// What a person could not see without scrolling the page sideways. Logs and pictures scroll inside their own frames.
export const outside = (page, windowWidth) => page.evaluate((edge) => [...document.querySelectorAll('body *')].flatMap((element) => {
  const { left, right, width, height } = element.getBoundingClientRect()
  const seen = width > 1 && height > 1 && !element.parentElement.closest('.logs, .picture')
  return seen && (left < 0 || right > edge + 1) ? [`${element.localName} "${element.textContent.slice(0, 60)}" ends at ${Math.round(right)}`] : []
}), windowWidth)

// A page in a new browser, and the ways to work on it by keyboard alone. `end` ends the program.
export async function keyboardPage(executablePath) {
  const browser = await chromium.launch({ executablePath, args: ['--disable-background-networking', '--disable-component-update', '--disable-sync'] })
  const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport: WIDE, reducedMotion: 'reduce' })
  context.setDefaultTimeout(60_000)
  const page = await context.newPage()
  const problems = []
  page.on('pageerror', (error) => problems.push(error.message))
  process.once('uncaughtException', async (error) => {
    console.error(error)
    console.error('The page said:', await page.locator('body').innerText({ timeout: 5000 }).catch(() => 'nothing'))
    process.exit(1) // ends the browser too
  })

  const role = (kind, name, within = page) => within.getByRole(kind, { name, exact: typeof name === 'string' })
  const sees = (text, within = page) => within.getByText(text).first().waitFor()

  // With Tab, or with Shift+Tab where it stands before the focus.
  async function reach(target) {
    for (let tabs = 0; tabs < TABS_MAX; tabs += 1) {
      const key = await target.evaluate((element) => element !== document.activeElement
        && (element.compareDocumentPosition(document.activeElement) & Node.DOCUMENT_POSITION_FOLLOWING ? 'Shift+Tab' : 'Tab'))
      if (!key) return
      await page.keyboard.press(key)
    }
    assert.fail(`the Tab key does not reach ${target}`)
  }

  async function press(target) {
    await reach(target)
    await page.keyboard.press('Enter')
  }

  async function write(target, text) {
    await reach(target)
    await page.keyboard.press('Control+A')
    await (text === '' ? page.keyboard.press('Delete') : page.keyboard.insertText(text))
  }

  async function follow(target, heading) {
    await press(target)
    await page.getByRole('heading', { level: 1, name: heading }).waitFor()
    await page.locator('main:focus').waitFor()
  }
  const go = (name, heading = name) => follow(role('link', name, page.getByRole('navigation')), heading)

  async function confirm(button, fill = async () => {}) {
    await press(button)
    await page.getByRole('dialog').waitFor()
    await fill()
    await press(page.getByRole('dialog').getByRole('button').last())
    await page.getByRole('dialog').waitFor({ state: 'detached' })
  }

  async function end() {
    assert.deepEqual(problems, [])
    await browser.close()
    process.exit(0)
  }
  return { page, role, sees, reach, press, write, follow, go, confirm, end }
}
