<?xml version="1.0" encoding="UTF-8"?>
<!-- Only lists the libraries of JetcdDriver.java. install-cli.ts copies them and runs javac. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>keelson</groupId>
  <artifactId>jetcd-driver</artifactId>
  <version>0</version>
  <dependencies>
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-core</artifactId>
      <version>0.8.7</version>
    </dependency>
  </dependencies>
</project>
