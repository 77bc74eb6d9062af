import { provideDebianImage } from "../debianImage.ts";

/** WordPress with php-fpm, nginx and MariaDB from Debian's packages. */
export const image = "serf-e2e-wordpress:1";

export function provideImage(): Promise<void> {
  return provideDebianImage(image, async (root) => {
    await root.install("nginx-light", "php-fpm", "php-mysql", "mariadb-server");
    await root.install("wordpress", "wordpress-theme-twentytwentythree");
    await root.sh("rm -rf /var/lib/mysql/*");
  });
}

/** The files that the apps get, by their names in the project. */
export const files = {
  "db.sh": `set -eu
[ -d /var/lib/mysql/mysql ] || mariadb-install-db --user=mysql --skip-test-db
echo "CREATE DATABASE IF NOT EXISTS blog;
GRANT ALL ON blog.* TO blog IDENTIFIED BY '$PASSWORD';" > /tmp/init.sql
mkdir -p /run/mysqld && chown mysql /run/mysqld
exec mariadbd --user=mysql --bind-address=0.0.0.0 --init-file=/tmp/init.sql`,
  "fpm.conf": `[global]
error_log = /proc/self/fd/2
[www]
user = www-data
listen = 9000
pm = static
pm.max_children = 3
clear_env = no`,
  "wp-config.php": `<?php
define('DB_HOST', 'db');
define('DB_NAME', 'blog');
define('DB_USER', 'blog');
define('DB_PASSWORD', getenv('PASSWORD'));
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
define('WP_CONTENT_DIR', '/var/lib/wordpress/wp-content');
header('X-Version: ' . getenv('site.version'));`,
  "nginx.conf": `daemon off;
error_log stderr;
events {}
http {
  access_log off;
  server {
    listen 80;
    root /usr/share/wordpress;
    index index.php;
    location ~ \\.php$ { include /etc/nginx/fastcgi.conf; fastcgi_param HTTP_HOST $http_host; fastcgi_pass php:9000; }
  }
}`,
};
