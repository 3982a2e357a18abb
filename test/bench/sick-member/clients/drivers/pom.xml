<?xml version="1.0" encoding="UTF-8"?>
<!-- Only lists the libraries of JetcdDriver.java. install-cli.ts copies them and runs javac. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>keelson</groupId>
  <artifactId>jetcd-driver</artifactId>
  <version>0</version>
  <dependencyManagement>
    <dependencies>
      <!-- jetcd asks for 4.5.32, which not every Maven mirror serves. -->
      <dependency>
        <groupId>io.vertx</groupId>
        <artifactId>vertx-grpc</artifactId>
        <version>4.5.38</version>
      </dependency>
      <!-- jetcd's Vert.x and gRPC require different series of Netty, which do not work together. -->
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>4.2.16.Final</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-core</artifactId>
      <version>0.8.8</version>
    </dependency>
  </dependencies>
</project>
