<?php
foreach (['HOST', 'NAME', 'USER', 'PASSWORD'] as $part) define("DB_$part", getenv("WORDPRESS_DB_$part"));
// A test asks no server of wordpress.org, and does not call itself.
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
eval(getenv('WORDPRESS_CONFIG_EXTRA') ?: '');
$table_prefix = 'wp_';
require_once ABSPATH . 'wp-settings.php';
