// node pools.mjs CHROMIUM LINK: the first page shows a pool with one machine, for test_pools.py.
import assert from 'node:assert/strict'
import { keyboardPage, outside } from './browser.mjs'

const [executablePath, link] = process.argv.slice(2)
const { page, role, sees, end } = await keyboardPage(executablePath)
await page.goto(link)
const pools = page.getByLabel('Pools')
await sees(/1 serving.*box-hours used/, pools)
await pools.locator('summary').click()
await sees(/ordered at/, pools)
await page.setViewportSize({ width: 390, height: 844 })
assert.deepEqual(await outside(page, 390), [])
await role('link', 'burst-1', pools).click()
await sees(/burst-1 of the pool burst is serving/)
await end()
